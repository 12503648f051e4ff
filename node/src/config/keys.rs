//! The table of all settings, with their names, descriptions and valid ranges.

use std::ops::RangeInclusive;

use dgt_client::url::masked;
use strsim::levenshtein;

use super::field::Field;
use super::settings::Settings;

const MIB: u64 = 1 << 20;
const HOUR_MS: u64 = 3_600_000;

pub struct SettingKey {
    /// The dotted name: the enclosing TOML tables, followed by the key.
    pub name: &'static str,
    /// What the setting does, in one sentence.
    pub about: &'static str,
    /// The valid range of a numeric setting.
    pub(super) range: RangeInclusive<u64>,
    field: fn(&mut Settings) -> Field<'_>,
}

impl SettingKey {
    const fn number(
        name: &'static str,
        about: &'static str,
        range: RangeInclusive<u64>,
        field: fn(&mut Settings) -> Field<'_>,
    ) -> Self {
        Self { name, about, range, field }
    }

    const fn text(name: &'static str, about: &'static str, field: fn(&mut Settings) -> Field<'_>) -> Self {
        Self { name, about, range: 0..=0, field }
    }

    pub(super) fn find(name: &str) -> Option<&'static Self> {
        KEYS.iter().find(|key| key.name == name)
    }

    /// The name of the setting that is most similar to `name`, if any is close enough.
    pub(super) fn nearest(name: &str) -> Option<&'static str> {
        let name = &*name.to_ascii_lowercase();
        let last = name.rsplit('.').next().unwrap_or(name);
        let distance = |key: &&SettingKey| {
            let own_last = key.name.rsplit('.').next().unwrap_or(key.name);
            levenshtein(name, key.name).min(1 + levenshtein(last, own_last))
        };
        KEYS.iter().min_by_key(distance).filter(|key| distance(key) <= 3).map(|key| key.name)
    }

    /// The environment variable for this setting.
    pub fn variable(&self) -> String {
        format!("DGT_{}", self.name.replace('.', "_").to_ascii_uppercase())
    }

    /// This setting's value in `settings`, as text.
    pub(crate) fn value_in(&self, settings: &Settings) -> String {
        self.field(&mut settings.clone()).text()
    }

    /// Whether the value is a TOML table.
    pub(super) fn is_table(&self) -> bool {
        matches!(self.field(&mut Settings::default()), Field::Issuers(_))
    }

    /// Hides the passwords in a valid value. A table has none, and its email addresses would be mistaken for some.
    pub(crate) fn masked(&self, value: &str) -> String {
        if self.is_table() { value.to_owned() } else { masked(value) }
    }

    pub(super) fn field<'a>(&self, settings: &'a mut Settings) -> Field<'a> {
        (self.field)(settings)
    }
}

pub const KEYS: &[SettingKey] = &[
    SettingKey::text("api.address", "The address on which the REST interface listens.", |it| {
        Field::Address(&mut it.api)
    }),
    SettingKey::text(
        "api.published",
        "In a container, the host's IP address on which the REST port is published. It then decides instead of api.address whether the port counts as a loopback port.",
        |settings| Field::Ip(&mut settings.published),
    ),
    SettingKey::text(
        "api.hosts",
        "The host names under which a loopback port without a login or TLS accepts requests, separated by commas. IP addresses and localhost are always accepted.",
        |settings| Field::Hosts(&mut settings.hosts),
    ),
    SettingKey::text(
        "api.tls_certificate",
        "The PEM file with the certificate chain for https; empty for http. Requires api.tls_key.",
        |it| Field::Path(&mut it.tls_certificate),
    ),
    SettingKey::text("api.tls_key", "The PEM file with the certificate's private key.", |it| {
        Field::Path(&mut it.tls_key)
    }),
    SettingKey::text(
        "api.cors",
        "Sites whose pages may call this node from a browser: off, any, or origins separated by commas.",
        |it| Field::Cors(&mut it.limits.cors),
    ),
    SettingKey::text("api.dashboard", "Whether the node serves its dashboard at /dashboard/.", |it| {
        Field::Switch(&mut it.limits.dashboard)
    }),
    SettingKey::text(
        "api.login",
        "Whether the REST interface requires a token from `dgt client add`, or a JWT. Other machines must then use https. A node does not start unless this is set explicitly, if its port is reachable beyond loopback, if it logs in at a source, or if it last ran with a login.",
        |it| Field::Switch(&mut it.login),
    ),
    SettingKey::text(
        "api.jwt.issuers",
        "The identity providers whose JWTs are accepted: a table [api.jwt.issuers.NAME] for each, with the roles that it may grant.",
        |settings| Field::Issuers(&mut settings.jwt.issuers),
    ),
    SettingKey::text(
        "api.jwt.issuer",
        "One identity provider without such a table, whose JWTs list dgt.read or dgt.write, exactly as in their claim iss; empty for none.",
        |it| Field::Text(&mut it.jwt.issuer),
    ),
    SettingKey::text(
        "api.jwt.audience",
        "The value that a JWT of api.jwt.issuer must list in its claim aud.",
        |it| Field::Text(&mut it.jwt.audience),
    ),
    SettingKey::text("api.jwt.keys", "The file or https URL of the keys (JWKS) of api.jwt.issuer.", |it| {
        Field::Text(&mut it.jwt.keys)
    }),
    SettingKey::text(
        "api.jwt.roles",
        "The claim that lists dgt.read or dgt.write: its name, or a JSON pointer such as /realm_access/roles.",
        |it| Field::Text(&mut it.jwt.roles),
    ),
    SettingKey::number(
        "api.jwt.keys_max_age_hours",
        "How long any identity provider's keys stay in use if they cannot be reloaded. After that, its JWTs get HTTP 503.",
        1..=8_760,
        |settings| Field::Number(&mut settings.jwt.keys_max_age_hours),
    ),
    SettingKey::text(
        "api.jwt.refuse_bound",
        "Whether JWTs of api.jwt.issuer that are bound to a certificate or a DPoP key are refused. Turn it off only \
         if a proxy verifies the binding, because the node cannot.",
        |settings| Field::Switch(&mut settings.jwt.refuse_bound),
    ),
    SettingKey::number("api.limits.body_bytes", "The request body limit, in bytes.", 1..=1024 * MIB, |it| {
        Field::Number(&mut it.limits.body_bytes)
    }),
    SettingKey::number(
        "api.limits.bodies_bytes",
        "The limit on the total size of all request bodies in memory; must be at least body_bytes. Bodies of up to 1/8192 of this limit do not count.",
        1..=1024 * 1024 * MIB,
        |it| Field::Number(&mut it.limits.bodies_bytes),
    ),
    SettingKey::number(
        "api.limits.answers_bytes",
        "The limit on the total size of all large responses that clients have not read yet.",
        1..=1024 * 1024 * MIB,
        |it| Field::Number(&mut it.limits.answers_bytes),
    ),
    SettingKey::number(
        "api.limits.body_timeout_ms",
        "How long a request body may pause, or how far it may fall behind a rate of 32 KiB/s.",
        1..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.body_timeout),
    ),
    SettingKey::number(
        "api.limits.batches_per_list",
        "The maximum number of batches in one submitted list.",
        1..=100_000,
        |it| Field::Number(&mut it.limits.batches_per_list),
    ),
    SettingKey::number(
        "api.limits.ids",
        "The maximum number of ids in one query string or JSON array.",
        1..=100_000,
        |it| Field::Number(&mut it.limits.ids),
    ),
    SettingKey::number(
        "api.limits.page_default",
        "Items per page if the client sets no limit.",
        1..=100_000,
        |it| Field::Number(&mut it.limits.page_default),
    ),
    SettingKey::number("api.limits.page_max", "The maximum number of items per page.", 1..=100_000, |it| {
        Field::Number(&mut it.limits.page_max)
    }),
    SettingKey::number(
        "api.limits.page_bytes",
        "A page of results ends early once its content reaches this many bytes.",
        1..=1024 * MIB,
        |it| Field::Number(&mut it.limits.page_bytes),
    ),
    SettingKey::number(
        "api.limits.concurrent_heavy",
        "How many heavy operations (reading a list, decoding a large submission) may run at once; others wait.",
        1..=100_000,
        |it| Field::Number(&mut it.limits.concurrent_heavy),
    ),
    SettingKey::number(
        "api.limits.wait_max_ms",
        "The longest time that a request may wait for a batch's status.",
        0..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.wait_max),
    ),
    SettingKey::number(
        "api.limits.connections",
        "The maximum number of concurrent connections. To admit another, the node closes the one that has been idle longest.",
        1..=1_000_000,
        |it| Field::Number(&mut it.limits.connections),
    ),
    SettingKey::number(
        "api.limits.header_timeout_ms",
        "How long a request's header may take to arrive. The first request is timed from when the connection opens.",
        1..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.header_timeout),
    ),
    SettingKey::number(
        "api.limits.idle_timeout_ms",
        "How long a connection may stay idle between two requests.",
        1..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.idle_timeout),
    ),
    SettingKey::number(
        "api.limits.streams",
        "The maximum number of concurrent subscribers; others are refused, or displace one of the client that has the most.",
        0..=1_000_000,
        |it| Field::Number(&mut it.limits.streams),
    ),
    SettingKey::number(
        "api.limits.stream_bytes",
        "The limit on the total size of all messages buffered for subscribers; further messages wait.",
        1..=1024 * 1024 * MIB,
        |it| Field::Number(&mut it.limits.stream_bytes),
    ),
    SettingKey::number(
        "api.limits.message_bytes",
        "The size limit for a message from a subscriber, in bytes.",
        1..=16 * MIB,
        |it| Field::Number(&mut it.limits.message_bytes),
    ),
    SettingKey::number(
        "api.limits.ping_every_ms",
        "How often the node pings a subscriber. On an idle stream of server-sent events, the node sends a comment at least every 10 s.",
        1..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.ping_every),
    ),
    SettingKey::number(
        "api.limits.write_timeout_ms",
        "How long a client may leave a response unread before its connection is closed.",
        1..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.write_timeout),
    ),
    SettingKey::number(
        "api.limits.shutdown_grace_ms",
        "How long requests in progress may take to finish after a shutdown has begun.",
        0..=HOUR_MS,
        |it| Field::Millis(&mut it.limits.shutdown_grace),
    ),
    SettingKey::text(
        "admin.address",
        "The address of the admin port; by default on loopback, at the API's port plus 7.",
        |it| Field::Address(&mut it.admin),
    ),
    SettingKey::text(
        "admin.tls_certificate",
        "The PEM file with the admin port's certificate chain; empty for http. Requires admin.tls_key.",
        |it| Field::Path(&mut it.admin_tls_certificate),
    ),
    SettingKey::text("admin.tls_key", "The PEM file with the admin port's private key.", |it| {
        Field::Path(&mut it.admin_tls_key)
    }),
    SettingKey::text(
        "component.address",
        "The address of the port for Sawtooth's transaction processors and ZeroMQ clients, such as \
         tcp://127.0.0.1:4004; empty to keep it closed.",
        |it| Field::ZeroMqAddress(&mut it.component),
    ),
    SettingKey::text(
        "component.exposed",
        "Whether the component port may listen beyond loopback. It has no login, so only your own programs may reach it.",
        |settings| Field::Switch(&mut settings.is_component_exposed),
    ),
    SettingKey::text(
        "network.address",
        "The address on which this node listens for the other validators; empty in a single-node network.",
        |it| Field::OptionalAddress(&mut it.network),
    ),
    SettingKey::text(
        "network.transport",
        "The transport for links to the other validators: tcp or quic. It must be the same on all nodes.",
        |it| Field::Transport(&mut it.transport),
    ),
    SettingKey::number(
        "network.backlog_ms",
        "A submission gets HTTP 429 if it would wait longer than this to be sent to the other validators.",
        1_000..=HOUR_MS,
        |it| Field::Millis(&mut it.backlog),
    ),
    SettingKey::number(
        "network.block_interval_ms",
        "How long after the previous block this node, as leader, waits for the batches that it expects, so that they share a block; 0 for no delay. network.linger_ms limits the wait. Requires protocol 6.",
        0..=500,
        |it| Field::Millis(&mut it.block_interval),
    ),
    SettingKey::number(
        "network.linger_ms",
        "The longest that this node, as leader, delays a block to keep network.block_interval_ms; 0 for no delay. Requires protocol 6.",
        0..=500,
        |it| Field::Millis(&mut it.linger),
    ),
    SettingKey::text(
        "network.peers",
        "The other validators, as c1-2=HOST:PORT,c2-1=HOST:PORT. Validator names can be used instead of places such as c1-2.",
        |it| Field::Peers(&mut it.peers),
    ),
    SettingKey::text(
        "network.advertise",
        "The HOST:PORT shown to others instead of network.address, if they reach this node by another \
         address.",
        |it| Field::Endpoint(&mut it.advertise),
    ),
    SettingKey::text(
        "network.follow",
        "Makes this node a replica that follows these sources: folders or node URLs, separated by commas.",
        |it| Field::Sources(&mut it.follow),
    ),
    SettingKey::text(
        "network.join",
        "The sources that a new node follows until it is admitted to the committee. Written by dgt join.",
        |it| Field::Sources(&mut it.join),
    ),
    SettingKey::text(
        "network.checkpoint",
        "HEIGHT:ID of a block that the chain must contain. Until it has that block, the node is not ready and does not vote. Written by dgt join --block.",
        |it| Field::Checkpoint(&mut it.checkpoint),
    ),
    SettingKey::text(
        "containers.sweep",
        "Whether the node removes expired and dropped rows from the state, signing with keys/sweep.priv.",
        |it| Field::Switch(&mut it.sweep),
    ),
    SettingKey::text(
        "snapshots.serve",
        "Whether the node builds and serves snapshots on request. Each takes about as much disk as the state's values.",
        |it| Field::Switch(&mut it.serve_snapshots),
    ),
    SettingKey::text(
        "private.member",
        "The public key of the member whose private values this node holds; empty for none.",
        |it| Field::Member(&mut it.private_member),
    ),
    SettingKey::text(
        "private.accept",
        "The other members whose private values this node stores, by id or name and with an optional size, as in \
         beta=10GB,gamma. The entry * stands for each member that is not listed.",
        |settings| Field::Acceptance(&mut settings.private_accept),
    ),
    SettingKey::number(
        "private.purge_hours",
        "How long after a private value is erased the node rewrites the private store to remove the remaining bytes; 0 means at once.",
        0..=8_760,
        |it| Field::Number(&mut it.purge_hours),
    ),
    SettingKey::text("log.format", "The format of log lines: text or json.", |it| {
        Field::Format(&mut it.log.format)
    }),
    SettingKey::text(
        "log.level",
        "The log level: error, warn, info, debug, trace or off, or a list of per-target levels such as info,api=debug.",
        |it| Field::Level(&mut it.log.level),
    ),
    SettingKey::text(
        "log.audit",
        "The folder of the audit log, absolute or relative to the node's folder; empty for standard error.",
        |it| Field::Path(&mut it.log.audit),
    ),
    SettingKey::number(
        "log.audit_files",
        "How many daily files of the audit log are kept; 0 for all.",
        0..=100_000,
        |it| Field::Number(&mut it.audit_files),
    ),
    SettingKey::text("query.enabled", "Whether the node keeps a SQL file and serves queries.", |it| {
        Field::Switch(&mut it.query.enabled)
    }),
    SettingKey::number(
        "query.concurrent",
        "How many queries run at a time, each in its own process.",
        1..=256,
        |it| Field::Number(&mut it.query.concurrent),
    ),
    SettingKey::number(
        "query.wait_ms",
        "How long a query waits for its turn and for the SQL file to reach the head.",
        0..=HOUR_MS,
        |it| Field::Millis(&mut it.query.wait),
    ),
    SettingKey::number("query.timeout_ms", "How long a query may run.", 1..=HOUR_MS, |it| {
        Field::Millis(&mut it.query.timeout)
    }),
    SettingKey::number(
        "query.request_bytes",
        "The size limit of a query, including its parameters.",
        1024..=MIB,
        |it| Field::Number(&mut it.limits.sql_bytes),
    ),
    SettingKey::number("query.rows", "The maximum number of rows in a result.", 1..=10_000_000, |it| {
        Field::Number(&mut it.query.rows)
    }),
    SettingKey::number(
        "query.answer_mib",
        "The size limit, in MiB, for a result and for each value that a query computes.",
        1..=32,
        |it| Field::Number(&mut it.query.answer_mib),
    ),
    SettingKey::number(
        "query.memory_mib",
        "The memory that SQLite may use for one query, in MiB.",
        32..=1 << 20,
        |it| Field::Number(&mut it.query.memory_mib),
    ),
    SettingKey::number(
        "store.map_gib",
        "The maximum size of each LMDB file, in GiB. With 0, only the size of the disk limits it.",
        0..=4096,
        |it| Field::Number(&mut it.map_gib),
    ),
    SettingKey::number(
        "store.file_mib",
        "When the block file or the receipts file reaches this size in MiB, both are closed and a new pair \
         is started. With 0, the files are never closed.",
        0..=1 << 30,
        |it| Field::Number(&mut it.file_mib),
    ),
    SettingKey::number(
        "store.check_mib",
        "Stores up to this size in MiB are checked for damage at startup; larger ones are checked while \
         the node is running.",
        0..=1 << 30,
        |it| Field::Number(&mut it.check_mib),
    ),
    SettingKey::text(
        "store.network_file_system",
        "Whether the folder data may be on a network file system, such as NFS or SMB, which can damage the node's files.",
        |settings| Field::Switch(&mut settings.allows_network_file_system),
    ),
];
