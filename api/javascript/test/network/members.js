import * as dgt from 'dgt-client';
import { all, equal, fails, newContainer, newName, repeats, watched } from './support.js';

const load = ({ secret, publicKey }) => dgt.Key.fromHex(secret, publicKey);

export async function aRolePaysWritesAndCalls({ nodes, member, bank, officer }) {
  const [client, key] = [new dgt.Client(nodes), await load(officer)];
  const treasurer = await dgt.actAs(client, key, 'alpha', 'treasurer');
  const role = await dgt.roleKey(client, member, 'treasurer');
  const wallet = new dgt.Wallet(client, treasurer);
  equal([treasurer.roleKey, wallet.account], [role, dgt.accountOf(role)]);
  await new dgt.Wallet(client, await load(bank)).pay({ to: wallet.account, amount: 3n, transferId: newName() });
  await wallet.pay({ to: dgt.accountOf(key.publicKey), amount: 1n, transferId: newName() });

  const [token, hold] = [new dgt.Contract(client, 'token', treasurer), newName()];
  const before = await token.query({ balance: { of: role } });
  await wallet.hold({ amount: 2n, transferId: hold }, token.callOf({ buy: { hold } }));
  equal((await wallet.transfer(hold)).once, true);
  const transfer = { transfer: { to: key.publicKey, amount: 5n } };
  await Promise.all([token.call(transfer), token.call(transfer, { simulate: false })]);
  equal([Number(await wallet.balance()), await token.query({ balance: {} })], [0, before - 10n]);

  const table = new dgt.Container(client, newName(), treasurer);
  await table.create({ columns: [{ name: 'id', type: 'LONG' }], key: ['id'] });
  await table.put([{ id: 1n }], { ifAbsent: true });
  equal([(await table.definition()).owner, await all(table.rows())], [role, [{ id: 1n }]]);

  const auditor = new dgt.Contract(client, 'token', await dgt.actAs(client, key, 'alpha', 'auditor'));
  equal((await fails(auditor.call(transfer), /WouldBeRejected.*role auditor/)).isForbidden, true);
  await fails(dgt.signTransaction(treasurer, { ...token.callOf({}), inputs: [], outputs: [] }), /TypeError.*network/);
  await fails(dgt.actAs(client, key, 'Alpha', 'treasurer'), /RangeError.*\[alpha\]/);
  await fails(dgt.roleKey(client, 'alpha', 'Treasurer'), /TypeError: expected a role/);
}

export async function writersAndHoldersAreGivenByName({ nodes, member }) {
  const client = new dgt.Client(nodes);
  const options = { writers: ['member:alpha:treasurer'], holders: ['alpha'] };
  const table = await newContainer(client, { id: 'LONG', price: 'LONG PRIVATE' }, ['id'], options);
  const { writers, holders } = await table.definition();
  equal([writers, holders.includes(member)], [[`member:${member}:treasurer`], true]);
  equal(await table.alter(options), false);
  await table.alter({ writers: ['contract:token'], dropWriters: options.writers });
  equal((await table.definition()).writers, [(await client.get('/signer', { contract: 'token' })).data.signer]);
  await fails(table.alter({ writers: ['member:alhpa'] }), /RangeError.*\[alpha\]/);
}

export async function aContractIsPaidOnceAndOnlyWithItsCall({ nodes, bank }) {
  const [client, key] = [new dgt.Client(nodes), await dgt.Key.generate()];
  const [wallet, token] = [new dgt.Wallet(client, key), new dgt.Contract(client, 'token')];
  await new dgt.Wallet(client, await load(bank)).pay({ to: wallet.account, amount: 50n, transferId: newName() });
  const buy = (amount, hold) => wallet.hold({ amount, transferId: 'order' }, token.callOf({ buy: { hold } }));
  await fails(buy('12.5', 'another'), /^Rejected/);
  const { receipt, ...payment } = await buy('12.5', 'order');
  equal([payment.isRepeat, dgt.decodeJson(receipt.data[0])], [false, '12.5']);
  repeats(await buy('12.5', 'order'), payment);
  await fails(buy('1', 'order'), /TransferIdUsed/);
  const { balance, holds } = (await client.get(`/dec/accounts/${wallet.account}`)).data;
  equal([Number(balance), holds], [37.5, []]);
}

export async function aLaterAdminKeyHasTheAccountOfTheId({ nodes, member, later }) {
  const [{ client, requests }, key] = [watched(nodes), await load(later)];
  const to = dgt.accountOf((await dgt.Key.generate()).publicKey);
  for (const wallet of [new dgt.Wallet(client, key), new dgt.Wallet(client, key)]) {
    await wallet.pay({ to, amount: 1n, transferId: newName() });
    equal(wallet.account, dgt.accountOf(member));
  }
  equal(requests.filter(it => it.route === 'GET /names').length, 1);
  const withoutNames = (url, pass) => (url.pathname === '/names' ? new Response('', { status: 404 }) : pass());
  equal(await dgt.idOf(watched(nodes, withoutNames).client, key.publicKey).catch(error => error.status), 404);
}

export async function aRequestIsThatOfTheCommand({ nodes, leaver, request }) {
  equal(await dgt.enrolmentRequest(new dgt.Client(nodes), await load(leaver), 'alpha', 'leaver'), request);
}
