// The texts about contracts.

export const contracts = {
  none: 'The members have not deployed a contract. To start one:',
  active: 'active',
  paused: 'paused',
  invalid: 'no valid code',
  calls: 'Its transactions',
  versions: 'Versions',
  commands: 'Commands',
  tables: 'Tables',
  moreTables: 'There may be more',
  writes: 'May write',
  callees: 'May call',
  fuel: 'Fuel per call',
  sabre: ', also through sabre',
  key: 'Key',
  code: 'Code',
  bytes: '{0} bytes',
  part: '{0} bytes of code with SHA-256 {1}',
  store: 'store {0}',
  call: 'call {0} {1} with',
};
