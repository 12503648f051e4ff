import { Client, Key, Wallet, accountOf } from 'dgt-client';
import { equal, newName, newPayer, watched } from './support.js';

export async function nothingIsLostOrRepeatedWhenTheNodeInUseIsKilled({ nodes, bank, kill }) {
  let hasMoved = false;
  const { client } = watched(nodes, (url, pass) => {
    hasMoved ||= url.origin !== nodes[0].url;
    return pass();
  });
  const { token, to, transfer } = await newPayer(client);
  const wallet = new Wallet(client, await Key.fromHex(bank.secret, bank.publicKey));
  const blocks = new Client(nodes).subscribe({ type: 'contract/token/paid', where: { to } });
  await blocks.next();

  const calls = [];
  const round = async () => {
    const payment = wallet.pay({ to: accountOf(to), amount: 1n, transferId: newName() });
    calls.push((await Promise.all([token.call(transfer(1n)), payment]))[0].transactionId);
  };
  await round();
  equal(hasMoved, false);
  kill();
  while (!hasMoved) await round();
  await round();

  const heard = [];
  for await (const { events } of blocks) if (heard.push(...events.map(it => it.transactionId)) >= calls.length) break;
  equal(heard, calls);
  equal(await token.query({ balance: { of: to } }), 1_000_000n + BigInt(calls.length));
  equal(Number(await new Wallet(client, undefined, { account: accountOf(to) }).balance()), calls.length);
}
