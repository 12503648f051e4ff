// Containers, the tables on the ledger.

import { checkChanges, outstanding } from './alterations.js';
import { definitionOf, integerOf, timeOf } from './answers.js';
import { signBatch, signTransaction } from './batch.js';
import { confirmCopies, getShared, requirePin, requireProtocol, signingNetwork, signingTime } from './client.js';
import { withLedgerTypes } from './column-types.js';
import { containerAddress } from './core/addresses.js';
import { concat, fromHex, toHex } from './core/codec/bytes.js';
import { decodeCbor } from './core/codec/cbor.js';
import { sha256 } from './core/proof/sha2.js';
import { encodeCbor } from './encode.js';
import { Pruned, Rejected, againIfRejected, reading } from './errors.js';
import { checkNoOptions, checkSigner, checked, checkedInteger, checkedOptions } from './forms.js';
import { requestDigest, rowOperation } from './keyed/digest.js';
import { KeyedWrite } from './keyed/write.js';
import { holderKey, writerText } from './members.js';
import { checkOmissions } from './omissions.js';
import { COMMITMENT, STATUS, privateQuery } from './private.js';
import { ROWS_IN_BATCH, VERSION, convertKey, encodeRows, partsOf } from './rows.js';
import { rowOf, toCell, toKeyText } from './values.js';

/** @typedef {[key: unknown[], version: string | null]} Expected Null says that there is no such row. */
/**
 * A put or a delete.
 * @typedef {object} RowWrite
 * @property {'put' | 'delete'} verb
 * @property {Dgt.Definition} definition
 * @property {import('./values.js').Cell[][]} cells Its rows or keys.
 * @property {object[]} parts The fields of each transaction.
 * @property {Expected[]} expected
 * @property {Places} places
 * @property {import('./private.js').Sealed[]} sealed
 * @property {Dgt.CopyCheck} [copyCheck]
 * @property {() => Promise<Map<number, string | null>>} [checkOmissions] Only if omitted columns must not be erased.
 */

/** @type {import('./forms.js').Form} */
const NAME = [/^[A-Za-z][\w.-]{0,62}$/, 'a name: a letter, and up to 62 characters from A-Z a-z 0-9 _ . -'];
/** @type {import('./forms.js').Form} */
const VERSION_FORM = [/^[0-9a-f]{64}$/, 'the _version of a row that was read with the option version'];
/** The definition and all rows have addresses that begin with the same 11 bytes. */
const PREFIX_BYTES = 11;
/** A change that is held up for longer is rejected. */
const VALID_MS = 3_600_000;
/** With private values, a node refuses more than an hour, and clocks differ. */
const PRIVATE_VALID_MS = 1_800_000;
/** How often a put reads the rows whose columns it omits, while other writers keep changing them. */
const GUARDED_ATTEMPTS = 10;

/**
 * A container by its name. `signer` signs the changes; reading needs none. Each call reads the current definition, so
 * the object stays right when the container is altered.
 */
export class Container {
  #client;
  #signer;
  #prefix;

  /**
   * @param {import('./client.js').Client} client
   * @param {string} name
   * @param {Dgt.Signer} [signer]
   */
  constructor(client, name, signer) {
    if (signer) checkSigner(signer);
    this.#client = client;
    this.#signer = signer;
    /** @readonly */
    this.name = checked(name, NAME);
    this.#prefix = containerAddress(name).slice(0, 2 * PREFIX_BYTES);
  }

  /**
   * Creates the container, owned by the signer.
   * @param {Dgt.NewContainer} container
   * @param {never} [surplus]
   */
  async create(container, surplus) {
    checkNoOptions(surplus);
    checkedOptions(container, 'columns', 'key', 'writers', 'insertOnly', 'keepMs', 'holders');
    const { key, insertOnly = false, keepMs } = container;
    for (const column of container.columns) checkedOptions(column, 'name', 'type', 'notNull', 'indexed', 'private');
    const columns = await withLedgerTypes(this.#client, container.columns);
    const [writers, holders] = [await this.#writers(container.writers), await this.#holders(container.holders)];
    const described = (/** @type {boolean} */ isPrivate) =>
      columns.filter(it => !!it.private === isPrivate).map(it => [it.name, it.type, !!it.notNull, !!it.indexed]);
    const fields = {
      Columns: described(false),
      Key: key,
      InsertOnly: insertOnly,
      Writers: writers,
      Keep: keepMs === undefined ? undefined : checkedInteger(keepMs),
      Holders: holders.length ? holders : undefined,
      Private: described(true).length ? described(true) : undefined,
    };
    await this.#submit('create', [fields]);
  }

  /** @param {string[]} [writers] */
  #writers(writers = []) {
    return Promise.all(writers.map(writer => writerText(this.#client, writer)));
  }

  /** @param {string[]} [members] */
  #holders(members = []) {
    return Promise.all(members.map(member => holderKey(this.#client, member)));
  }

  /**
   * Alters the container, and tells whether that has changed it. What is so already is left out, so the call is safe to
   * repeat.
   * @param {Dgt.ContainerChanges} changes
   * @param {never} [surplus]
   * @returns {Promise<boolean>}
   */
  async alter(changes, surplus) {
    checkNoOptions(surplus);
    checkChanges(changes);
    await requireProtocol(this.#client);
    const resolved = {
      ...changes,
      add: await withLedgerTypes(this.#client, changes.add ?? []),
      writers: await this.#writers(changes.writers),
      dropWriters: await this.#writers(changes.dropWriters),
      holders: await this.#holders(changes.holders),
      dropHolders: await this.#holders(changes.dropHolders),
    };
    return againIfRejected(async () => {
      const definition = await this.#current(true);
      const { stored, digest } = await this.#stored(definition);
      const fields = outstanding(resolved, stored);
      if (!Object.keys(fields).length) return false;
      // Its lists would undo a change that came in between.
      await this.#submit('alter', [{ Of: definition.id, Was: digest, ...fields }]);
      return true;
    });
  }

  /**
   * Writes all rows or none. Each replaces the whole row with its key. If a row omits a column in which the stored row
   * has a value, this throws a `RangeError`, unless `replace` is set.
   * A row with a `_version` must still have that on the ledger, or not exist if it is null. Otherwise this throws a
   * `Rejected` that `isConflict`. With an `idempotencyKey`, the put takes effect at most once.
   * After the commit, it waits until a second node stores any private values, and otherwise throws `TooFewCopies`.
   * @template {string | undefined} [Key=undefined]
   * @param {Dgt.Row[]} rows
   * @param {Dgt.PutOptions & Dgt.KeyOption<Key>} [options]
   * @returns {Promise<Dgt.WriteResult<Key, void>>}
   */
  async put(rows, options = {}) {
    const { copies = 1 } = checkedOptions(options, 'publish', 'ifAbsent', 'replace', 'copies', 'idempotencyKey');
    if (!Number.isSafeInteger(copies) || copies < 1) throw new RangeError('copies must be a whole number above 0');
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#write(() => this.#encodePut(rows, options), options.idempotencyKey);
      } catch (error) {
        const conflict = error instanceof Rejected && error.isConflict && error.isFinal ? error.row : null;
        // Only a condition that the caller has set is the caller's to handle.
        const isOwnCondition = conflict && !options.ifAbsent && !(VERSION in rows[conflict.index]);
        if (!isOwnCondition || attempt === GUARDED_ATTEMPTS) throw error;
      }
    }
  }

  /**
   * The transactions of a `put`, for `Wallet.togetherWith`. They are valid for an hour. The wallet's signer signs them,
   * so that must be a writer. The container must have no private columns. If a row omits a column, and the stored row
   * changes before the payment, the batch is rejected with `isConflict`.
   * @param {Dgt.Row[]} rows
   * @param {Omit<Dgt.PutOptions, 'publish' | 'copies'>} options
   * @returns {Promise<Dgt.Draft[]>}
   */
  async preparePut(rows, options = {}) {
    const write = await this.#encodePut(rows, { ...checkedOptions(options, 'ifAbsent', 'replace'), publish: true });
    if (write.definition.privateColumns.length) {
      throw new RangeError(`${this.name} has private columns, so its rows need a batch of their own`);
    }
    await guard(write);
    return this.#drafts('put', write.parts, write.expected, VALID_MS);
  }

  /**
   * @param {Dgt.Row[]} rows
   * @param {Dgt.PutOptions} options
   * @returns {Promise<RowWrite>}
   */
  async #encodePut(rows, { publish = false, ifAbsent = false, replace = false, copies }) {
    const isConditional = (/** @type {Dgt.Row} */ row) => ifAbsent || VERSION in Object(row);
    const versions = rows.map(row => (row?.[VERSION] == null ? null : checked(row[VERSION], VERSION_FORM)));
    if (ifAbsent && versions.some(Boolean)) {
      throw new RangeError('a row with a _version cannot also be required to be absent');
    }
    const definition = await this.#current(rows.some(isConditional));
    const rowsPrefix = definition.privateColumns.length ? await this.#rowsPrefix(definition) : undefined;
    const encoded = encodeRows(definition, rows, { rowsPrefix, publish, replace });
    const [cells, sealed] = [encoded.map(row => row.cells), encoded.flatMap(row => row.sealed ?? [])];
    const parts = partsOf(cells).map(Rows => ({ Of: definition.id, Rows }));
    /** @type {Expected[]} */
    const expected = encoded.flatMap(({ key }, at) => (isConditional(rows[at]) ? [[key, versions[at]]] : []));
    /** @type {Places} */
    const places = {
      conditional: [...rows.keys()].filter(at => isConditional(rows[at])),
      keyAt: at => definition.key.map(column => valueIn(rows[at], column)),
    };
    /** @type {RowWrite} */
    const write = { verb: 'put', definition, cells, parts, expected, places, sealed };
    // The node that accepts the batch stores the first copy.
    if (sealed.length && copies !== 1) {
      write.copyCheck = { container: this.name, rows: sealed.map(row => toHex(row.address)), wanted: copies };
    }
    if (replace || ifAbsent) return write;
    const readStored = (/** @type {number} */ at) => this.#readRow(definition, places.keyAt(at), { version: true });
    return { ...write, checkOmissions: () => checkOmissions(definition, rows, readStored) };
  }

  /**
   * Deletes all these rows or none, and ignores absent ones. With an `idempotencyKey`, that happens at most once.
   * @template {string | undefined} [Key=undefined]
   * @param {Dgt.RowKey[]} keys
   * @param {Dgt.DeleteOptions & Dgt.KeyOption<Key>} [options]
   * @returns {Promise<Dgt.WriteResult<Key, void>>}
   */
  async delete(keys, options = {}) {
    const { ifVersions, idempotencyKey } = checkedOptions(options, 'erase', 'ifVersions', 'idempotencyKey');
    if (ifVersions !== undefined && !(Array.isArray(ifVersions) && ifVersions.length === keys.length)) {
      throw new RangeError('ifVersions needs one version for each key');
    }
    return this.#write(() => this.#encodeDelete(keys, options), idempotencyKey);
  }

  /** @type {(keys: Dgt.RowKey[], options: Dgt.DeleteOptions) => Promise<RowWrite>} */
  async #encodeDelete(keys, { erase, ifVersions }) {
    const definition = this.#erasable(await this.#current(!!ifVersions), erase);
    const cells = keys.map(key => convertKey(definition, key, toCell));
    const parts = partsOf(cells).map(Keys => ({ Of: definition.id, Keys }));
    /** @type {Expected[]} */
    const expected = ifVersions?.map((version, at) => [cells[at], checked(version, VERSION_FORM)]) ?? [];
    const places = { conditional: [...keys.keys()], keyAt: (/** @type {number} */ at) => [keys[at]].flat() };
    return { verb: 'delete', definition, cells, parts, expected, places, sealed: [] };
  }

  /**
   * Removes the container with all its rows.
   * @param {Dgt.EraseOptions} [options]
   */
  async drop(options = {}) {
    const { erase } = checkedOptions(options, 'erase');
    await this.#submit('drop', [{ Of: this.#erasable(await this.definition(), erase).id }]);
  }

  /**
   * The columns and options. Throws `NodeError` with code 121 if there is no such container.
   * @param {{ head?: Dgt.Moment }} options
   */
  async definition(options = {}) {
    const { head } = checkedOptions(options, 'head');
    const answer = await getShared(this.#client, `/containers/${this.name}`, { head });
    return reading(() => definitionOf(answer));
  }

  /**
   * The row with this key, or null.
   * @param {Dgt.RowKey} key
   * @param {Dgt.ReadOptions} [options]
   */
  async get(key, options = {}) {
    const { head } = checkedOptions(options, 'head', 'private', 'complete', 'version');
    return this.#readRow(await this.definition({ head }), key, options);
  }

  /** @type {(definition: Dgt.Definition, key: Dgt.RowKey, options: Dgt.ReadOptions) => Promise<Dgt.FoundRow | null>} */
  async #readRow(definition, key, options) {
    for await (const row of this.#read(definition, { key: keyText(definition, key) }, options)) return row;
    return null;
  }

  /**
   * The rows in key order, as of one block.
   * @param {Dgt.RangeOptions} [options]
   * @returns {AsyncGenerator<Dgt.FoundRow, void>}
   */
  async *rows(options = {}) {
    const names = /** @type {const} */ (['from', 'to', 'reverse', 'head', 'private', 'complete', 'version', 'onNewer']);
    const { head } = checkedOptions(options, ...names);
    const definition = await this.definition({ head });
    const [from, to] = [options.from, options.to].map(it => (it == null ? null : toKeyText(definition.key[0], it)));
    yield* this.#read(definition, { from, to, limit: 1000, reverse: options.reverse ? '' : null }, options);
  }

  /**
   * The changes to the row with this key, newest first, also if it is deleted. They have no private values.
   * @param {Dgt.RowKey} key
   * @param {Dgt.HistoryOptions} options
   * @returns {AsyncGenerator<Dgt.RowChange, void>}
   */
  async *history(key, options = {}) {
    const { head, complete = true } = checkedOptions(options, 'head', 'complete');
    const definition = await this.definition({ head });
    const query = { key: keyText(definition, key), head: definition.head };
    let prunedTo = 0n;
    for await (const page of this.#client.pages(`/containers/${this.name}/history`, query)) {
      const bases = reading(() => [page.oldest_state, page.paging.base ?? 0].map(integerOf));
      prunedTo = bases.reduce((highest, base) => (base > highest ? base : highest), prunedTo);
      yield* reading(() => page.data.map(it => changeOf(definition, it)));
    }
    if (prunedTo && complete) throw new Pruned(prunedTo);
  }

  /**
   * @type {(definition: Dgt.Definition, query: Dgt.Query, options: Dgt.RangeOptions) => AsyncGenerator<Dgt.FoundRow>}
   */
  async *#read({ head, columns, privateColumns }, query, options) {
    const all = options.private ? [...columns, ...privateColumns, STATUS] : columns;
    const path = `/containers/${this.name}/rows`;
    const { onNewer } = options;
    for await (const { data } of this.#client.pages(path, { ...query, ...privateQuery(options), head }, { onNewer })) {
      // Columns that were added meanwhile follow the other public ones.
      if (onNewer) reading(() => data.forEach(it => it.values.splice(columns.length, it.values.length - all.length)));
      const versionOf = (/** @type {any} */ row) =>
        options.version ? { [VERSION]: checked(row.version, VERSION_FORM) } : {};
      yield* reading(() => data.map(it => Object.assign(rowOf(all, it.values), versionOf(it))));
    }
  }

  /**
   * A conditional write reads it fresh, so that its outcome does not depend on a node that is behind.
   *
   * The definition is never remembered. If the name now belongs to a container with private columns, a put for the old
   * one is rejected, but only after it has carried their values to all validators.
   * @param {boolean} isConditional
   */
  #current(isConditional) {
    return (isConditional ? new Container(this.#client.fresh(), this.name) : this).definition();
  }

  /** @type {(definition: Dgt.Definition, erase?: boolean) => Dgt.Definition} */
  #erasable(definition, erase) {
    if (erase || !definition.privateColumns.length) return definition;
    throw new RangeError(`all holders would erase private values of ${this.name} permanently; set erase to confirm`);
  }

  /**
   * Its last byte depends on how often the name was dropped, which only the stored definition says.
   * @param {Dgt.Definition} definition
   */
  async #rowsPrefix(definition) {
    const { stored } = await this.#stored(definition);
    const generation = reading(() => Number(stored.Drops % 255n) + 1);
    return concat(fromHex(this.#prefix, PREFIX_BYTES), [generation]);
  }

  /**
   * The definition as the ledger stores it, and the hash of that.
   * @type {(definition: Dgt.Definition) => Promise<{ stored: import('./alterations.js').Stored, digest: string }>}
   */
  async #stored({ head }) {
    const bytes = (await this.#client.state(containerAddress(this.name), { head })) ?? concat();
    return { stored: reading(() => decodeCbor(bytes)), digest: toHex(sha256(bytes)) };
  }

  #requiredSigner() {
    if (!this.#signer) throw new TypeError('changing a container needs a key: new Container(client, name, key)');
    return this.#signer;
  }

  /** @type {(verb: string, parts: object[]) => Promise<void>} */
  async #submit(verb, parts) {
    const transactions = await this.#sign(verb, parts, [], VALID_MS);
    await this.#client.submit(await signBatch(this.#requiredSigner(), transactions, { final: true }));
  }

  /** @type {(encode: () => Promise<RowWrite>, idempotencyKey?: string) => Promise<any>} */
  async #write(encode, idempotencyKey) {
    if (idempotencyKey !== undefined) {
      const keyed = new KeyedWrite(this.#client, this.#requiredSigner(), idempotencyKey);
      /** @type {Dgt.CopyCheck | undefined} */
      let copyCheck;
      const written = await keyed.run(async () => {
        const write = await encode();
        copyCheck = write.copyCheck;
        return this.#request(write);
      });
      // A repeat is checked too, because the first attempt may have ended with too few copies.
      await confirmCopies(this.#client, copyCheck);
      return written;
    }
    requirePin(this.#client);
    await requireProtocol(this.#client);
    const [write, signer] = [await encode(), this.#requiredSigner()];
    if (!write.parts.length) return;
    const transactions = await this.#signRows(write);
    const bodies = write.sealed.map(row => row.body);
    const { definition, copyCheck } = write;
    const secrets = bodies.length ? { bodies, holders: definition.holders, copyCheck } : undefined;
    try {
      await this.#client.submit({ ...(await signBatch(signer, transactions, { final: true })), private: secrets });
    } catch (error) {
      if (error instanceof Rejected) nameRow(write, error, transactions);
      throw error;
    }
  }

  /** @type {(write: RowWrite) => import('./keyed/write.js').Request} */
  #request(write) {
    const { definition, cells, places, sealed } = write;
    if (!cells.length || cells.length >= ROWS_IN_BATCH) {
      throw new RangeError(`one call with an idempotency key changes 1 to ${ROWS_IN_BATCH - 1} rows`);
    }
    const isAwaited = async (/** @type {number} */ index) => {
      const row = await this.get(places.keyAt(index), { private: true, complete: false });
      // With `ok`, the body has arrived just now.
      return ['missing', 'ok'].includes(`${row?.[STATUS.name]}`);
    };
    return {
      digest: digestOf(this.name, write),
      sign: async () => ({ transactions: await this.#signRows(write), timeMs: await signingTime(this.#client) }),
      secrets: sealed.length ? { container: this.name, definition, rows: sealed, isAwaited } : undefined,
      createdMs: async () => Number((await this.#stored(definition)).stored.Created),
      explain: (rejection, transactions) => nameRow(write, rejection, transactions),
    };
  }

  /**
   * The omissions are checked only here, so that a refusal cannot keep a retry from comparing its idempotency key.
   * @param {RowWrite} write
   */
  async #signRows(write) {
    await guard(write);
    const { verb, parts, expected, sealed } = write;
    return this.#sign(verb, parts, expected, sealed.length ? PRIVATE_VALID_MS : VALID_MS);
  }

  /** @type {(verb: string, parts: object[], expected: Expected[], validMs: number) => Promise<Dgt.Transaction[]>} */
  async #sign(verb, parts, expected, validMs) {
    const signer = this.#requiredSigner();
    const network = await signingNetwork(this.#client);
    await requireProtocol(this.#client);
    const drafts = await this.#drafts(verb, parts, expected, validMs);
    return Promise.all(drafts.map(draft => signTransaction(signer, { ...draft, network })));
  }

  /** @type {(verb: string, parts: object[], expected: Expected[], validMs: number) => Promise<Dgt.Draft[]>} */
  async #drafts(verb, parts, expected, validMs) {
    const Until = BigInt((await signingTime(this.#client)) + validMs);
    const inputs = [this.#prefix];
    const draft = { family: 'container', version: '1.0', inputs, outputs: inputs };
    const conditions = partsOf(expected).map(part => {
      const payload = encodeCbor({ Name: this.name, Keys: part.map(it => it[0]), Versions: part.map(it => it[1]) });
      return { ...draft, version: '1.1', outputs: [], payload };
    });
    const changes = parts.map(it => ({ ...draft, payload: encodeCbor({ Verb: verb, Name: this.name, Until, ...it }) }));
    return [...conditions, ...changes];
  }
}

/**
 * Checks the columns that a put omits, and makes the put conditional on the rows that were read for that.
 * @type {(write: RowWrite) => Promise<void>}
 */
async function guard(write) {
  const { definition, expected, places } = write;
  const conditional = new Set(places.conditional);
  for (const [index, version] of (await write.checkOmissions?.()) ?? []) {
    if (conditional.has(index)) continue;
    expected.push([convertKey(definition, places.keyAt(index), toCell), version]);
    places.conditional.push(index);
  }
}

/** @type {(container: string, write: RowWrite) => string} */
function digestOf(container, { verb, definition, cells, sealed }) {
  const columns = verb === 'put' ? definition.columns : definition.key;
  const isHashed = columns.map(column => !(sealed.length && column.name === COMMITMENT));
  /** @type {<T>(items: T[]) => T[]} */
  const hashed = items => items.filter((_, at) => isHashed[at]);
  const types = hashed(columns).map(column => column.type);
  return requestDigest(cells.map(row => rowOperation(verb, container, types, hashed(row))));
}

/** @type {(definition: Dgt.Definition, key: Dgt.RowKey) => string} */
function keyText(definition, key) {
  const texts = convertKey(definition, key, toKeyText);
  return texts.length === 1 ? texts[0] : JSON.stringify(texts);
}

/** @type {(definition: Dgt.Definition, found: any) => Dgt.RowChange} */
function changeOf({ columns }, { block_num, time_ms, transaction_id, signer, row }) {
  const values = row && columns.map(it => row[it.name]);
  return {
    height: integerOf(block_num),
    time: timeOf(time_ms),
    transactionId: transaction_id,
    signer,
    row: values && rowOf(columns, values),
  };
}

/**
 * The indexes of a call's rows that have a condition, and the key of the row at an index.
 * @typedef {{ conditional: number[], keyAt: (index: number) => Dgt.Value[] }} Places
 */

/** @type {(row: Dgt.Row, column: Dgt.Column) => Dgt.Value} */
const valueIn = (row, { name }) =>
  Object.entries(row).find(([given]) => given.toLowerCase() === name.toLowerCase())?.[1] ?? null;

/**
 * The caller's indexes of the rows in each transaction of a batch. The conditions come first.
 * @type {(parts: any[], expected: any[], places: Places) => number[][]}
 */
function indexesByTransaction(parts, expected, { conditional }) {
  const unplaced = [...conditional];
  let next = 0;
  return [
    ...partsOf(expected).map(part => unplaced.splice(0, part.length)),
    ...parts.map(part => (part.Rows ?? part.Keys).map(() => next++)),
  ];
}

/**
 * The ledger counts the rows of one transaction, which the caller has never seen.
 * @type {(write: RowWrite, rejection: Rejected, transactions: Dgt.Transaction[]) => void}
 */
function nameRow({ parts, expected, places }, rejection, transactions) {
  const culprit = transactions.findIndex(({ id }) => id === rejection.transactionId);
  const indexes = indexesByTransaction(parts, expected, places)[culprit];
  const [, number] = /^(?:conflict: )?row (\d{1,4})\b/.exec(rejection.message) ?? [];
  const index = indexes?.[Number(number) - 1];
  if (index === undefined) return;
  rejection.row = { index, key: places.keyAt(index) };
  const texts = rejection.row.key.map(it => (it instanceof Date ? it.toISOString() : `${it}`));
  rejection.message += ` (that is rows[${index}], with the key ${texts.join(', ')})`;
}
