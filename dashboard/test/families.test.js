// Tests what the page makes of transactions: with the legacy client's recorded payloads, and with hostile names.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { keccak256 } from '../../api/javascript/src/core/proof/keccak.js';
import { accountOfText, toHex } from '../web/client.js';
import { indented } from '../web/codec/json.js';
import { addressesOf, describePayload, describeState, movementOf, payloadFields } from '../web/families/all.js';
import { outcomeOf } from '../web/families/outcome.js';
import { readDeeds } from '../web/node/deeds.js';
import { KeyNames } from '../web/node/keys.js';
import { RestError } from '../web/node/rest.js';
import { guarded } from '../web/parts/parties.js';

const { keys, scenarios } = JSON.parse(readFileSync(new URL('../../tests/vectors/dec.json', import.meta.url)));

test('accounts are derived as by the legacy client', () => {
  assert.equal(toHex(keccak256('')), 'c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470');
  for (const key of keys) assert.equal(accountOfText(key.public), key.account);
});

test('every committed payload of the legacy client is decoded, with its parties', () => {
  const steps = scenarios.flatMap(it => it.steps).filter(it => it.payload_hex && it.ours.status === 'COMMITTED');
  assert.ok(steps.length > 20);
  for (const { command, signer, payload_hex } of steps) {
    const payload = Buffer.from(payload_hex, 'hex').toString('base64');
    const key = keys.find(it => it.name === signer);
    const nested = payloadFields('dec', payload).filter(it => /^h'[ab]/.test(it.value));
    assert.deepEqual(nested, [], command);
    const { from, to, amount } = movementOf({ family: 'dec', signer: key.public, payload }, []);
    assert.ok(from.account ?? from.pool, command);
    const [, asked] = /^dec send \S+ \S+ ([\d.]+)/.exec(command) ?? [];
    if (asked) assert.deepEqual([Number(amount), to.account.length], [Number(asked), 46], command);
  }
});

test('a vote that changes no setting is not shown as done', () => {
  const updates = (...keys) => keys.map(updated => ({ type: 'settings/update', values: { updated } }));
  const proposals = 'sawtooth.settings.vote.proposals';
  assert.equal(outcomeOf(updates(proposals)).label, 'vote counted, nothing changed');
  assert.equal(outcomeOf(updates('example.fee', proposals)).label, 'done');
});

test('a contract that only offers or approves is not shown as having paid', () => {
  const event = (type, values) => ({ type: `dec/${type}`, values });
  const [offer, approval] = [event('offer', { status: 'offered' }), event('approval', { approvals: '1', needed: '2' })];
  const delivery = event('holding', { verb: 'token_transfer' });
  assert.deepEqual(outcomeOf([offer]), { tone: 'warn', label: 'offered, nothing paid' });
  assert.equal(outcomeOf([], 'offered').tone, 'warn');
  assert.equal(outcomeOf([event('offer', { status: 'cancelled' })]).label, 'done');
  assert.equal(outcomeOf([approval, delivery]).label, 'paid');
});

test('the record of a member is decoded, and found by its key', () => {
  const text = it => `${String.fromCharCode(0x60 + it.length)}${it}`;
  const record = name =>
    btoa(`\xa3${text('Key')}${text('02ab')}${text('Name')}${text(name)}${text('Nodes')}\x81${text('cd')}`);
  assert.equal(describePayload('dgt_member', record('alpha')), 'calls itself alpha, and lists 1 node');
  assert.equal(describePayload('dgt_member', record('a lists <b>')), 'calls itself "a lists <b>", and lists 1 node');
  const address = `00d001${createHash('sha256').update('02ab').digest('hex')}`;
  assert.ok(addressesOf('02ab').includes(address));
  const described = describeState({ address, data: record('alpha') });
  assert.deepEqual(described, { name: 'calls itself alpha', value: 'key 02ab, 1 node\ncd' });
});

test('the changes and the record of a user are decoded, and it is found by its key', () => {
  const text = it => `\x78${String.fromCharCode(it.length)}${it}`;
  const key = '0123456789abcdef'.repeat(4);
  const payload = (verb, ...more) =>
    btoa(`\xbf${['Verb', verb, 'Key', key].map(text).join('')}${text('Sequence')}\x01${more.join('')}\xff`);
  const terms = [text('Roles'), '\x82', text('audit'), text('teller'), text('Expires'), '\x19\x03\xe8'];
  for (const [bytes, shown] of [
    [
      payload('enrol', text('Label'), text('teller-7'), ...terms),
      'enrol 0123456789abcdef as teller-7, role audit, role teller, until 1970-01-01T00:00:01.000Z',
    ],
    [payload('change', text('Label'), text('a, role b')), 'change 0123456789abcdef to "a, role b"'],
    [payload('remove'), 'remove 0123456789abcdef'],
  ]) {
    assert.equal(describePayload('dgt_user', bytes), shown);
    const movement = movementOf({ family: 'dgt_user', signer: '02ab', payload: bytes }, []);
    assert.deepEqual(movement, { from: { key: '02ab' }, to: { key } });
  }
  const address = `00d002${createHash('sha256').update(key).digest('hex')}`;
  assert.ok(addressesOf(key).includes(address));
  const record = { key, member: '02ab', sequence: 1, label: 'teller-7', roles: ['teller'], expires_ms: null };
  for (const [removed, verb] of [
    [false, 'enrolled'],
    [true, 'removed'],
  ]) {
    const described = describeState({ address, data: btoa(JSON.stringify({ ...record, removed })) });
    assert.deepEqual(described, { name: 'user teller-7', value: `${key}, ${verb} by 02ab, role teller` });
  }
});

test('the use of an idempotency key, its cancellation and its record are decoded', () => {
  const vectors = JSON.parse(readFileSync(new URL('../../tests/vectors/idempotency-keys.json', import.meta.url)));
  for (const { key, digest, payload_hex } of vectors.payloads) {
    const payload = Buffer.from(payload_hex, 'hex').toString('base64');
    assert.equal(describePayload('dgt_request', payload), `${digest ? 'use' : 'cancel'} the idempotency key ${key}`);
  }
  const text = it => `\x78${String.fromCharCode(it.length)}${it}`;
  for (const [digest, verb] of [
    [`${text('Digest')}\x41\x11`, 'used'],
    ['', 'cancelled'],
  ]) {
    const data = btoa(`\xbf${['Signer', '02ab', 'Key', 'a, b'].map(text).join('')}${digest}\xff`);
    const described = describeState({ address: `00d005${'0'.repeat(64)}`, data });
    assert.deepEqual(described, { name: '"a, b"', value: `${verb} by 02ab` });
  }
});

test('each key is asked for once, 50 at a time, and a failed request costs only its own names', async () => {
  const keys = Array.from({ length: 120 }, (_, at) => `${at}`);
  const sizes = [];
  const get = async (_, { key }) => {
    if (sizes.push(key.split(',').length) === 2) throw new RestError({ title: 'No answer', message: '' });
    return { data: key.split(',').map(key => ({ key, name: `n${key}` })) };
  };
  const names = await new Promise(resolve => {
    const it = new KeyNames(get, () => it.waiting.length || resolve(it));
    for (const key of [...keys, ...keys]) it.ask(key);
  });
  for (const key of keys) names.ask(key);
  assert.deepEqual([sizes, names.waiting], [[50, 50, 20], []]);
  assert.deepEqual([names.of('0').name, names.of('50'), names.of('119').name], ['n0', undefined, 'n119']);
});

test('a name cannot pose as an account, a pool or another name', () => {
  for (const [name, shown] of [
    ['alice@example.org', 'alice@example.org'],
    ['Müller AG', '"Müller AG"'],
    ['Иван', '"Иван"'],
    ['0x2a3d', '"0x2a3d"'],
    ['sale pool', '"sale pool"'],
    ['a" paid "', '"a\\" paid \\""'],
    ['\u0430lice', '"\\u{430}lice"'],
    ['alice\u3164\u00a0\u202e\n', '"alice\\u{3164}\\u{a0}\\u{202e}\\n"'],
  ])
    assert.equal(guarded(name), shown);
});

test('a list is read in parts if its events are too large for one answer', async () => {
  const ids = ['1', '2', '3', '4', '5'];
  const header = { family_name: 'jar', signer_public_key: '02' };
  const transactions = ids.map(id => ({ header, header_signature: id, payload: '' }));
  const answering = most => ({
    async get(_, { id }) {
      if (id.split(',').length > most) throw new RestError({ title: 'Answer Too Large', message: '', code: 103 });
      return { data: id.split(',').map(it => ({ time_ms: it, events: [] })) };
    },
  });
  const times = (await readDeeds(answering(2), transactions)).map(it => it.time_ms);
  assert.deepEqual(times, ids);
  await assert.rejects(readDeeds(answering(0), transactions), RestError);
});

test('JSON is indented without changing a token, and within bounds', () => {
  const exact = '{"n":18446744073709551617,"n":[1.10, [ ],"a\\" ,]\\\\"]}';
  const lines = '{\n  "n": 18446744073709551617,\n  "n": [\n    1.10,\n    [],\n    "a\\" ,]\\\\"\n  ]\n}';
  assert.equal(indented(exact), lines);
  assert.equal(indented('['.repeat(30_000) + ']'.repeat(30_000)).split('\n').length, 17);
  for (const other of ['', '{', '1 2', `"${'a'.repeat(70_000)}"`]) assert.throws(() => indented(other));
});
