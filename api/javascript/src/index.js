export { decodeBatch, encodeBatch, signBatch, signTransaction } from './batch.js';
export { call } from './call.js';
export { decodeCbor } from './core/codec/cbor.js';
export { parseTrust } from './core/proof/anchor.js';
export { verify } from './core/proof/verify.js';
export { Client } from './client.js';
export { Container } from './container.js';
export { Contract } from './contract.js';
export { encodeCbor } from './encode.js';
export {
  AlreadyPaid,
  BadAnswer,
  DgtError,
  HeldWithoutCall,
  IdempotencyError,
  IdempotencyKeyCancelled,
  IdempotencyKeyUsed,
  InvalidProof,
  NodeError,
  NotComparable,
  OtherNetwork,
  PartlyPaid,
  Pruned,
  Rejected,
  RunIncomplete,
  RunRefused,
  SigningError,
  StillPending,
  TooFewCopies,
  TooLate,
  TransferIdLapsed,
  TransferIdUsed,
  Unavailable,
  Undecided,
  Unsupported,
  UserError,
  WouldBeRejected,
} from './errors.js';
export { ExternalKey } from './external-key.js';
export { holds } from './holds.js';
export { decodeJson, encodeJson } from './json.js';
export { parsePublicKey } from './key-formats.js';
export { Key } from './key.js';
export { writeStatus } from './keyed/status.js';
export { cancelWrite } from './keyed/write.js';
export { actAs, enrolmentRequest, idOf, roleAccount, roleKey } from './members.js';
export { proveState, proveTransaction } from './proofs.js';
export { offers, pendingOrders, token, tokenHolders, tokenItem, tokenItems, tokens } from './tokens.js';
export { enrol, removeUser, user, users } from './users.js';
export { Wallet } from './wallet.js';
export { accountOf } from './wallet/accounts.js';
