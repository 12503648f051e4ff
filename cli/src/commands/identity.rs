//! `dgt identity`: sets and lists the policies and roles that decide who may submit batches.

use std::collections::{HashMap, HashSet};
use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use ledger_types::contract::sabre;
use ledger_types::family::FamilyRegistry as _;
use ledger_types::identity::{self, ALLOWED_KEYS, ANY_KEY, DEFAULT_POLICY, POLICY_PREFIX, ROLE_PREFIX};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::proto::families::{PolicyList, RoleList};
use ledger_types::transfer::permitted_as;
use ledger_types::user::Group;
use ledger_types::{Protocol, PublicKey, Rule};
use prost::Message;
use txfamilies::identity::Payload;

use crate::ask::confirm_or_refuse;
use crate::connection::client::{Connection, UrlFlag};
use crate::connection::pages::{Window, read_values};
use crate::connection::settings::read_setting;
use crate::connection::settings::require_rule;
use crate::families::Families;
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::{Cell, Column, List, ListStyle, Row, printable};
use crate::parties::admin_key::AdminKey;
use crate::parties::member_ids::as_id;
use crate::parties::openings::{Permissions, permits_strangers};
use crate::parties::{names, users};
use crate::writing::commit::{Sent, commit};
use crate::writing::governance;

const POLICY_COLUMNS: &[Column] = &[
    Column { key: "policy", heading: "POLICY" },
    Column { key: "type", heading: "TYPE" },
    Column { key: "key", heading: "KEY" },
];
const ROLE_COLUMNS: &[Column] =
    &[Column { key: "role", heading: "ROLE" }, Column { key: "policy", heading: "POLICY" }];

#[derive(Debug, Args)]
pub(super) struct Identity {
    #[command(flatten)]
    url: UrlFlag,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create and list policies: named lists of permitted and denied keys.
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Create and list roles, which determine where a policy applies.
    #[command(subcommand)]
    Role(RoleCommand),
}

#[derive(Debug, Subcommand)]
enum PolicyCommand {
    /// Create a policy, or replace all entries of an existing one.
    Create {
        /// The policy's name. The policy named `default` is used when no role applies.
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
        /// "PERMIT_KEY KEY" or "DENY_KEY KEY", where KEY is a public key, or * for all keys. PERMIT_KEY also
        /// takes the users of member:NAME, member:NAME:ROLE or member:*. The first matching entry wins.
        /// A key that matches no entry is denied.
        #[arg(required = true, value_name = "ENTRY", value_parser = entry)]
        entries: Vec<(EntryType, String)>,
        #[command(flatten)]
        signing: Signing,
    },
    /// List the entries of all policies, in the order in which they are checked.
    List {
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
}

#[derive(Debug, Subcommand)]
enum RoleCommand {
    /// Create a role, or assign a different policy to an existing role.
    Create {
        /// The role's name: transactor, transactor.batch_signer, transactor.transaction_signer, or
        /// transactor.transaction_signer.FAMILY.
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
        /// The name of an existing policy.
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        policy: String,
        #[command(flatten)]
        signing: Signing,
    },
    /// List all roles with their policies.
    List {
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
}

#[derive(Debug, Args)]
struct Signing {
    #[command(flatten)]
    key: AdminKey,
    /// Wait up to this many seconds for the batch to be committed; 0 does not wait.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    wait: u64,
    /// Make the change even if any key can then sign what only permitted keys can sign now.
    #[arg(long)]
    open: bool,
    /// Make the change even if the role or an entry has no effect, such as the role of a contract that is not deployed
    /// yet, or if the policy locks out an admin key.
    #[arg(long)]
    force: bool,
}

/// Parses a policy entry and validates its key. The ledger accepts any text as a key, so a malformed key would silently
/// match nobody.
fn entry(text: &str) -> Result<(EntryType, String), String> {
    let (kind, key) = match text.split_whitespace().collect::<Vec<_>>()[..] {
        ["PERMIT_KEY", key] => (EntryType::PermitKey, key),
        ["DENY_KEY", key] => (EntryType::DenyKey, key),
        _ => return Err("expected \"PERMIT_KEY KEY\" or \"DENY_KEY KEY\", in quotes".to_owned()),
    };
    if key.starts_with(Group::PREFIX) && kind == EntryType::DenyKey {
        return Err("a group can only be permitted, because its member decides who is in it".to_owned());
    }
    if key != ANY_KEY && !key.starts_with(Group::PREFIX) {
        key.parse::<PublicKey>().map_err(|error| error.to_string())?;
    }
    Ok((kind, key.to_owned()))
}

/// Describes the probable mistake in a policy. It takes effect at once, and may lock out every client.
fn slip(entries: &[(EntryType, String)]) -> Option<String> {
    let mut seen = HashMap::new();
    let mut has_group = false;
    for (kind, key) in entries {
        has_group |= key.starts_with(Group::PREFIX);
        if has_group && *kind == EntryType::DenyKey && key != ANY_KEY {
            return Some(format!(
                "the DENY_KEY entry for {key} may have no effect: the first matching entry decides, and an earlier \
                 entry names a group that may contain this key. Put the DENY_KEY entry first"
            ));
        }
        let deciding = seen.get(key.as_str()).or(seen.get(ANY_KEY)).copied().unwrap_or(*kind);
        seen.insert(key.as_str(), deciding);
        if deciding != *kind {
            return Some(format!(
                "an entry for {key} has no effect, because an earlier entry already matches that \
                 key. Only the first matching entry applies"
            ));
        }
    }
    let only_denies = entries.iter().all(|(kind, key)| *kind == EntryType::DenyKey && key != ANY_KEY);
    only_denies
        .then(|| "this policy denies all keys; to permit the others, end with \"PERMIT_KEY *\"".to_owned())
}

fn require_force(reason: &str) -> Result<()> {
    confirm_or_refuse(
        &format!("{reason}\nCreate it anyway?"),
        format_args!("nothing was sent: {reason}. To create it anyway, add --force"),
    )
}

fn covers_enrolments(role: &str) -> bool {
    [identity::TRANSACTOR, identity::BATCH_SIGNER, identity::TRANSACTION_SIGNER].contains(&role)
        || role == identity::family_role(txfamilies::user::FAMILY)
}

/// Refuses a policy that permits users, but not the admin key that would have to manage them.
fn check_admin_keys(connection: &Connection, keys: &[&str]) -> Result<()> {
    let groups = Vec::from_iter(keys.iter().filter_map(|key| key.parse::<Group>().ok()));
    let is_locked_out = |member: &PublicKey| {
        let mut own = groups.iter().filter(|group| group.member.is_none_or(|key| key == *member)).peekable();
        own.peek().is_some()
            && own.all(|group| group.role.is_some())
            && !keys.iter().any(|key| *key == ANY_KEY || *key == member.to_string())
    };
    if !groups.is_empty()
        && let Some(member) = users::members(connection)?.0.into_iter().find(is_locked_out)
    {
        let verbs =
            if connection.protocol()?.has(Rule::UnblockedRemovals) { "enrol or change" } else { "remove" };
        require_force(&format!(
            "the policy permits users of {member}, but not that member's admin key. The admin key then cannot {verbs} \
             those users. Add the entry \"PERMIT_KEY {member}\" to the policy"
        ))?;
    }
    Ok(())
}

/// Requires consent to a change after which any key may sign what only known keys could.
fn check_opening(connection: &Connection, change: impl FnOnce(&mut Permissions)) -> Result<()> {
    connection.require_current()?;
    let RoleList { roles } = read_merged(connection, ROLE_PREFIX)?;
    let PolicyList { policies } = read_merged(connection, POLICY_PREFIX)?;
    let present = Permissions::of(&roles, &policies);
    let mut next = present.clone();
    change(&mut next);
    let opened = present.opened_by(&next);
    if opened.is_empty() {
        return Ok(());
    }
    let effect = format!(
        "this opens the network to strangers: any key could then sign {}, whereas now only permitted keys can. To \
         deny a key instead, see docs/build/permissions.md#denying-one-key",
        printable(&opened.join(" and "))
    );
    confirm_or_refuse(
        &format!("{effect}\nOpen the network?"),
        format_args!("nothing was sent: {effect}. To open the network, add --open"),
    )
}

impl Identity {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        match self.command {
            Command::Policy(PolicyCommand::Create { name, mut entries, signing }) => {
                for (kind, key) in &mut entries {
                    if let (EntryType::PermitKey, Ok(permitted)) = (*kind, key.parse())
                        && let id = as_id(connection, permitted)?
                        && id != permitted
                    {
                        *key = id.to_string();
                    }
                    names::new_group(connection, key)?.inspect(|group| *key = group.to_string());
                }
                if !signing.force
                    && let Some(slip) = slip(&entries)
                {
                    require_force(&slip)?;
                }
                let RoleList { roles } = read_merged(connection, ROLE_PREFIX)?;
                let governs_enrolments = name == DEFAULT_POLICY
                    || roles.iter().any(|role| role.policy_name == name && covers_enrolments(&role.name));
                if governs_enrolments && !signing.force {
                    check_admin_keys(
                        connection,
                        &Vec::from_iter(entries.iter().map(|(_, key)| key.as_str())),
                    )?;
                }
                let is_open = permits_strangers(entries.iter().map(|(kind, key)| (*kind, key.as_str())));
                if !signing.open {
                    check_opening(connection, |next| _ = next.policies.insert(name.clone(), is_open))?;
                }
                signing.set(out, connection, &Payload::policy(&name, entries), &format!("the policy {name}"))
            }
            Command::Role(RoleCommand::Create { name, policy, signing }) => {
                if !signing.force
                    && let Some(reason) = unenforced(connection, &name)?
                {
                    require_force(&reason)?;
                }
                if covers_enrolments(&name) && !signing.force {
                    let PolicyList { policies } = read_merged(connection, POLICY_PREFIX)?;
                    let entries = policies.iter().filter(|it| it.name == policy).flat_map(|it| &it.entries);
                    check_admin_keys(connection, &Vec::from_iter(entries.map(|entry| entry.key.as_str())))?;
                }
                if !signing.open {
                    check_opening(connection, |next| _ = next.roles.insert(name.clone(), policy.clone()))?;
                }
                let what = format!("the role {name} to the policy {policy}");
                signing.set(out, connection, &Payload::role(&name, &policy), &what)
            }
            Command::Policy(PolicyCommand::List { home, style }) => {
                let connection = &self.url.or(home);
                let rows = names::in_column(connection, style.format, 2, policy_rows(connection)?);
                List::new(out, style.format, POLICY_COLUMNS).print_all(&rows).map(Report::from)
            }
            Command::Role(RoleCommand::List { home, style }) => {
                let rows = role_rows(&self.url.or(home))?;
                List::new(out, style.format, ROLE_COLUMNS).print_all(&rows).map(Report::from)
            }
        }
    }
}

impl Signing {
    fn set(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        payload: &Payload,
        what: &str,
    ) -> Result<Report> {
        require_rule(connection, Rule::Permissions, "policies and roles need")?;
        let key = self.key.among(connection, &allowed_keys(connection)?, "change policies and roles")?;
        let batch = governance::sign(connection, &key, [payload.transaction()])?;
        if commit(out, connection, &batch, &[], Duration::from_secs(self.wait))? == Sent::Committed {
            writeln!(out, "set {}", printable(what))?;
        }
        Ok(Report::default())
    }
}

fn allowed_keys(connection: &Connection) -> Result<Vec<String>> {
    let value = read_setting(connection, ALLOWED_KEYS)?.unwrap_or_default();
    let keys: Vec<String> = identity::allowed_keys(&value).map(str::to_owned).collect();
    ensure!(
        !keys.is_empty(),
        "no key is authorized to change policies and roles; authorize one with \
         `dgt proposal create {ALLOWED_KEYS}=PUBLIC_KEY`"
    );
    Ok(keys)
}

/// Why a role would not restrict what its name suggests. The ledger accepts any role name, so a typo would silently leave
/// the network open.
fn unenforced(connection: &Connection, role: &str) -> Result<Option<String>> {
    let defined = Families::read(connection)?;
    let families = txfamilies::registry().describe_all();
    let restricted = families
        .iter()
        .flat_map(|family| family.names.iter().filter(|name| !identity::is_governance(name, family.version)));
    let (restricted, parts): (Vec<&str>, Vec<&str>) =
        restricted.copied().partition(|name| permitted_as(Protocol::NEWEST, name) == *name);
    if let Some(part) = parts.into_iter().find(|name| identity::family_role(name) == role) {
        let whole = identity::family_role(permitted_as(Protocol::NEWEST, part));
        return Ok(Some(format!(
            "the role {role:?} has no effect, because transactions of {part} are checked against the role {whole} \
             instead"
        )));
    }
    let defined_names = defined.external.keys().chain(defined.contracts.keys()).map(String::as_str);
    let restricted = restricted.into_iter().chain([sabre::FAMILY]).chain(defined_names);
    let general =
        [identity::TRANSACTOR, identity::BATCH_SIGNER, identity::TRANSACTION_SIGNER].map(str::to_owned);
    let mut enforced: Vec<String> =
        general.into_iter().chain(restricted.map(identity::family_role)).collect();
    // A family with two versions is described twice.
    let mut seen = HashSet::new();
    enforced.retain(|name| seen.insert(name.clone()));
    if !enforced.iter().any(|name| name == role) {
        return Ok(Some(format!(
            "the role {role:?} has no effect, because the ledger never checks a role of that name. The enforced roles \
             are {}",
            enforced.join(", ")
        )));
    }
    if defined.contracts.iter().any(|(name, contract)| contract.sabre && identity::family_role(name) == role)
    {
        let other = identity::family_role(sabre::FAMILY);
        let RoleList { roles } = read_merged(connection, ROLE_PREFIX)?;
        if roles.iter().all(|present| present.name != other) {
            return Ok(Some(format!(
                "this contract can also be called through the family sabre, and this role does not restrict those \
                 calls. Create the role {other} first"
            )));
        }
    }
    Ok(None)
}

fn policy_rows(connection: &Connection) -> Result<Vec<Row>> {
    let PolicyList { mut policies } = read_merged(connection, POLICY_PREFIX)?;
    policies.sort_by(|a, b| a.name.cmp(&b.name));
    let rows = policies.iter().flat_map(|policy| {
        policy.entries.iter().map(|entry| row(&[&policy.name, entry.r#type().as_str_name(), &entry.key]))
    });
    Ok(rows.collect())
}

fn role_rows(connection: &Connection) -> Result<Vec<Row>> {
    let RoleList { mut roles } = read_merged(connection, ROLE_PREFIX)?;
    roles.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(roles.iter().map(|role| row(&[&role.name, &role.policy_name])).collect())
}

/// Reads the lists stored at all addresses that start with `prefix`, and merges them into one.
fn read_merged<L: Message + Default>(connection: &Connection, prefix: &str) -> Result<L> {
    let mut list = L::default();
    read_values(connection, prefix, &Window::default(), |values| {
        values.iter().try_for_each(|value| {
            list.merge(&value.data.0[..]).context("the value is not a list of policies or roles")
        })
    })?
    .whole("policies and roles")?;
    Ok(list)
}

fn row(texts: &[&str]) -> Row {
    texts.iter().map(|text| Cell::Text((*text).to_owned())).collect()
}
