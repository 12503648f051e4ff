// UI text for the coin and its accounts.

export const money = {
  noCoin: 'This network has not issued its coin yet. The keys that vote on settings can issue it:',
  coin: 'The coin',
  supply: 'Supply',
  circulating: 'Circulating',
  burnt: 'Burnt',
  issued: 'Issued',
  foundation: 'Foundation pool',
  minting: 'Minting pool',
  sale: 'Sale pool',
  issuers: 'Issuers',
  admin: 'Admin',
  consortium: 'Consortium',
  signers: '{0} of {1} must sign:',
  accounts: 'Accounts',
  newest: 'Newest transactions',
  balance: 'Balance',
  on: 'on',
  off: 'off',
  frozen: 'frozen',
  owners: 'Owners',
  limit: 'Largest payment',
  period: 'Between payments',
  seconds: '{0} seconds',
  payments: 'Payments',
  aliases: 'Aliases',
  alias: 'Alias',
  aliasTitle: 'The alias {0}',
  someAliases: 'The ledger has too many aliases, so some may not be shown.',
  pool: '{0} pool',
  key: 'key',
  holds: 'Holds',
  until: 'Until',
  tokens: 'Tokens',
  truncated: 'The account has more holds or tokens than are shown.',
  transfer: 'Transfer id',
  somePayers: 'Only the first {0} accounts were searched for this transfer id. Enter the payer’s account, then the id.',
  pending: 'Pending',
  approvals: 'approval {0} of {1}',
  executed: 'Executed',
  cancelled: 'Cancelled',
  free: 'Free again',
  never: 'never',
};

/** @type {Record<string, string>} */
export const transferStatuses = {
  free: 'It may have paid more than 7 days ago.',
  used: 'This node does not know whether it has paid.',
};

/**
 * The verbs of the dec family that do not explain themselves.
 * @type {Record<string, string>}
 */
export const decVerbs = {
  emission: 'issue the coin',
  account: 'open the account',
  opts: 'set options',
  alias: 'make an alias',
  disable: 'disable an alias',
  pay: 'buy',
  target: 'create a target',
};
