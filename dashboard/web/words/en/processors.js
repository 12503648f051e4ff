// The texts about transaction processors.

export const processors = {
  title: 'Transaction processors',
  unserved: 'No processor answers for {0}.',
  start: 'Start or restart it, or run “dgt doctor” on this node’s machine.',
  closed: 'The component port is closed: set component.address.',
  states: {
    serving: 'serving',
    resting: 'resting',
    unserved: 'unserved',
    outvoted: 'outvoted',
    paused: 'paused',
    replayed: 'not needed here',
    not_enabled: 'not enabled',
    built_in: 'idle: built in',
  },
  enabled: 'Enabled',
  writes: 'Writes',
  registered: 'Registered',
  silent: '{0} (silent)',
  waiting: 'Waiting',
  dropped: 'Dropped',
  lastFailure: 'Last failure',
  more: '“dgt processor list” shows the rest.',
};
