// What the page takes from the JavaScript client. The node serves only the client's folder `core`.

export * from '../../api/javascript/src/core/addresses.js';
export * from '../../api/javascript/src/core/codec/bytes.js';
export * from '../../api/javascript/src/core/codec/cbor.js';
export * from '../../api/javascript/src/core/codec/protobuf.js';
export { parseTrust } from '../../api/javascript/src/core/proof/anchor.js';
export { groupQuorum } from '../../api/javascript/src/core/proof/committee.js';
export { reasons as proofReasons } from '../../api/javascript/src/core/proof/ensure.js';
export * from '../../api/javascript/src/core/proof/sha2.js';
export * from '../../api/javascript/src/core/proof/verify.js';
export * from '../../api/javascript/src/core/rest.js';
