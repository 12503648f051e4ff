// What a consumer's compiler must accept and refuse. It is not run.

import { Client, Container, Contract, Key, NodeError, Undecided, Wallet, accountOf, signTransaction } from 'dgt-client';
import { AlreadyPaid, ExternalKey, StillPending, encodeBatch, encodeCbor, encodeJson } from 'dgt-client';
import type { Batch, EventBlock, Receipt, Row, Signer, TransferState } from 'dgt-client';
import { IdempotencyError, call, cancelWrite, writeStatus } from 'dgt-client';
import type { PutOptions, WriteStatus, Written } from 'dgt-client';

const client = new Client([{ url: 'https://a.example', token: async () => 'token' }, 'https://b.example']);
const key: Signer = await Key.generate();

const receipt: Receipt = await new Contract(client, 'token', key).call({ transfer: { amount: 1n } });
const row: Row | null = await new Container(client, 'prices').get(['tea', new Date()]);
const payment = await new Wallet(client, key).approve({ to: accountOf(key.publicKey), amount: '1', transferId: 'a' });
const missing: number = payment.status === 'pending' ? payment.needed - payment.approvals : 0;
await new Wallet(client, key).pay({ to: '', amount: '1', transferId: 'a', once: false });
const cancelled: TransferState = await new Wallet(client, key).cancel('a');
const withdrawn: TransferState = await new Wallet(client, key).withdraw('a');
const paidAt: Date | undefined = (await new Wallet(client, key).transfer('a')).execution?.time;
const voided: TransferState = await new Wallet(client, key).reject('a', 'a duplicate');
const payroll = await new Wallet(client, key).approveRun('a', [{ to: '', amount: 1n, id: 'b' }]);
const unpaid: string[] = payroll.parts.filter(part => !part.isPaid).map(part => part.total);
const stateIn = (error: AlreadyPaid | StillPending): TransferState => error.transfer;
for await (const block of client.subscribe(['dec/*', { type: 'a', where: { b: 'c' } }])) {
  const copy: EventBlock = block;
  // @ts-expect-error A height is a bigint.
  const height: number = block.height;
}
const details = (error: unknown): Batch | number | null | undefined =>
  error instanceof Undecided ? error.batch : error instanceof NodeError ? error.code : null;

// With an idempotency key, a write returns `Written`.
const prices = new Container(new Client('https://a.example', { networkId: '' }), 'prices', key);
const writes: Written[] = [
  await new Contract(client, 'token', key).call({}, { idempotencyKey: 'a', simulate: false }),
  await call(client, key, { family: 'xo', version: '1.0', payload: new Uint8Array() }, { idempotencyKey: 'a' }),
  await prices.put([], { idempotencyKey: 'a', ifAbsent: true, replace: true }),
  await prices.delete([], { idempotencyKey: 'a' }),
];
const unkeyed: Receipt = await new Contract(client, 'token', key).call({}, { exact: true });
const putWith = (options: PutOptions): Promise<void> => prices.put([], options);
const recordIn = (error: IdempotencyError): [string, WriteStatus] => [error.code, error.record];
if ((await writeStatus(client, key, 'a')).status === 'unused') await cancelWrite(client, key, 'a');
// @ts-expect-error Without a key, nothing shows a repeat.
(await prices.put([])).isRepeat;
// @ts-expect-error The option is misspelt.
await prices.put([], { idempotencyKey: 'a', ifabsent: true });

// The package takes any bytes, and the web's functions take those that it gives.
declare const anyBytes: Uint8Array, privateKey: CryptoKey;
const own: Signer = {
  publicKey: '',
  sign: async message => new Uint8Array(await crypto.subtle.sign('Ed25519', privateKey, message)),
};
new Wallet(client, new ExternalKey(anyBytes, message => crypto.subtle.sign('Ed25519', privateKey, message)));
const files = new Container(client, 'files', own);
await files.put([{ ...(await files.get('a')), pdf: anyBytes }]);
const pdf = (await files.get('a'))?.pdf;
if (pdf instanceof Uint8Array) new Blob([pdf]);
const batch = await client.prepare(own, { family: 'xo', version: '1.0', payload: anyBytes });
await fetch('/batches', { method: 'POST', body: encodeBatch(batch) });
new Blob([encodeCbor(1n), encodeJson(1n), (await client.state('')) ?? '', ...receipt.data, receipt.events[0].data]);
new Blob([await (await Key.generate()).sign(anyBytes)]);

// @ts-expect-error An amount is never a float.
await new Wallet(client, key).pay({ to: '', amount: 12.5, transferId: 'a' });
// @ts-expect-error Neither is that of a run's line.
await new Wallet(client, key).payRun('a', [{ to: '', amount: 12.5, id: 'b' }]);
// @ts-expect-error A payment needs its id.
await new Wallet(client, key).pay({ to: '', amount: '12.5' });
// @ts-expect-error A payment moves only coins.
await new Wallet(client, key).pay({ to: '', amount: '12.5', transferId: 'a', token: 'BOND' });
// @ts-expect-error An order has no separate options.
await new Wallet(client, key).pay({ to: '', amount: '12.5', transferId: 'a' }, { once: true });
// @ts-expect-error An approval names the lines that were checked.
await new Wallet(client, key).approveRun('a');
// @ts-expect-error A list that got lost must not approve whatever is pending.
await new Wallet(client, key).approveRun('a', undefined);
// @ts-expect-error A column needs a type.
await new Container(client, 'prices', key).create({ columns: [{ name: 'a' }], key: ['a'] });
// @ts-expect-error A payload is bytes.
await signTransaction(key, { family: 'xo', version: '1.0', payload: 'text', inputs: [], outputs: [] });
// @ts-expect-error A token belongs to one node.
new Client('https://a.example', { token: 'token' });
// @ts-expect-error A batch is no id.
await client.submit('id');
