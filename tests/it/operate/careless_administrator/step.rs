//! What the administrator does, as data and as text: one step a line, such as `back-up monday mdb-dump on 1 2`.

use std::collections::BTreeSet;
use std::fmt;

/// A node. The founders have the numbers from 1, and no number is used twice.
pub(super) type Number = u16;
pub(super) type Nodes = BTreeSet<Number>;
pub(super) type Features = BTreeSet<Feature>;

/// How a network begins, and what is then done to it.
pub(super) struct Scenario {
    /// May be empty.
    pub(super) name: String,
    pub(super) founders: Number,
    pub(super) features: Features,
    pub(super) steps: Vec<Step>,
}

/// What a network has switched on, or what its administrator is in the habit of doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Feature {
    /// Every node holds the private container `deals`.
    Private,
    Contract,
    /// The admin key gets replaced, and a role owns a container.
    Owners,
    /// With TLS.
    Login,
    /// Node 1 has its vote key in `ssh-agent`.
    Agent,
    KeepVersions,
    /// A pair of files is closed after each MiB.
    SmallFiles,
    Pruning,
    Snapshots,
    /// Blocks are pruned only once the archive has them.
    Archive,
    Replica,
    /// Each node has a disk of its own, which can fill up.
    Disks,
}

/// An action on some nodes, without a check between one node and the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) action: Action,
    pub(super) nodes: Nodes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Start,
    Stop,
    Kill,
    /// Saves the data under a name.
    BackUp(String, Way),
    Restore(String),
    /// Saves the folder `keys` under a name.
    SaveKeys(String, Keys),
    /// Replaces the folder `keys`.
    RestoreKeys(String),
    /// Deletes the data, except for the private store.
    Empty,
    /// Deletes all data.
    Wipe,
    /// Replaces the data with a copy of itself.
    Reload(Way),
    /// Copies `etc`, `keys` and the data to a new machine, which takes over the address.
    Move(Way),
    /// Runs `dgt join` on the folder of a member.
    Join,
    /// Writes until a pair of files is closed, and has enough blocks above it to be pruned.
    Fill,
    /// Copies the new blocks into the archive.
    Archive,
    /// Runs `dgt prune` for all that can go.
    Prune,
    /// Loads the pruned pairs from the last dumps of [`Way::Loop`], and does what the refusals say.
    PutBack,
    /// Runs `dgt snapshot install --replace`.
    Install,
    /// Saves a snapshot on the node's disk, always into the same folder.
    SaveSnapshot,
    InstallSaved,
    /// Writes a new private value into the row with this key.
    Put(String),
    Delete(String),
    Purge,
    /// Calls the contract.
    Call,
    ReplaceKey,
    /// Raises the number in the role's row.
    Count,
    /// Kills the agent, and starts it again once its node has noticed.
    RestartAgent,
    /// Starts the replica anew, and does what it says until it has the newest block.
    Follow,
    /// Leaves 1 MiB free, until a message asks for more or files are copied to the disk by hand.
    FillDisk,
    /// Admits new nodes, in one change.
    Add,
    Remove,
    Rotate,
    /// Rolls all members back by this many [`super::fleet::Landmark`]s; with 0, to the newest.
    RollBack(usize),
    /// Starts all members, and follows their advice until each of them votes.
    Mend,
}

/// A way to copy a node's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    /// `dgt backup create`, with `--url` if the node is running. So are the next two.
    Set,
    Compressed,
    Incremental,
    /// The manual's "What to keep". The machine is lost before a restore, which follows "Coming back".
    Recipe,
    /// The manual's loops for LMDB's own tools.
    Loop,
    MdbDump,
    DgtDump,
    Cp,
}

/// Which files of `keys` are saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keys {
    All,
    /// All but `vote-generation`.
    Careful,
}

impl Feature {
    pub(super) const WORDS: [(Self, &str); 12] = [
        (Self::Private, "private"),
        (Self::Contract, "contract"),
        (Self::Owners, "owners"),
        (Self::Login, "login"),
        (Self::Agent, "agent"),
        (Self::KeepVersions, "keep-versions"),
        (Self::SmallFiles, "small-files"),
        (Self::Pruning, "pruning"),
        (Self::Snapshots, "snapshots"),
        (Self::Archive, "archive"),
        (Self::Replica, "replica"),
        (Self::Disks, "disks"),
    ];
}

impl Way {
    pub(super) const ALL: [Self; 8] = [
        Self::Set,
        Self::Compressed,
        Self::Incremental,
        Self::Recipe,
        Self::Loop,
        Self::MdbDump,
        Self::DgtDump,
        Self::Cp,
    ];

    pub(super) fn is_set(self) -> bool {
        matches!(self, Self::Set | Self::Compressed | Self::Incremental | Self::Recipe)
    }

    fn word(self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Compressed => "compressed",
            Self::Incremental => "incremental",
            Self::Recipe => "recipe",
            Self::Loop => "loop",
            Self::MdbDump => "mdb-dump",
            Self::DgtDump => "dgt-dump",
            Self::Cp => "cp",
        }
    }
}

impl Action {
    pub(super) fn on(self, nodes: &Nodes) -> Step {
        Step { action: self, nodes: nodes.clone() }
    }
}

impl Step {
    fn parse(line: &str) -> Option<Self> {
        let (action, nodes) = line.split_once(" on ").unwrap_or((line, ""));
        let way = |word: &str| Way::ALL.into_iter().find(|way| way.word() == word);
        let action = match action.split_whitespace().collect::<Vec<_>>()[..] {
            ["start"] => Action::Start,
            ["stop"] => Action::Stop,
            ["kill"] => Action::Kill,
            ["back-up", name, word] => Action::BackUp(name.into(), way(word)?),
            ["restore", name] => Action::Restore(name.into()),
            ["save-keys", name, "all"] => Action::SaveKeys(name.into(), Keys::All),
            ["save-keys", name, "careful"] => Action::SaveKeys(name.into(), Keys::Careful),
            ["restore-keys", name] => Action::RestoreKeys(name.into()),
            ["empty"] => Action::Empty,
            ["wipe"] => Action::Wipe,
            ["reload", word] => Action::Reload(way(word)?),
            ["move", word] => Action::Move(way(word)?),
            ["join"] => Action::Join,
            ["fill"] => Action::Fill,
            ["archive"] => Action::Archive,
            ["prune"] => Action::Prune,
            ["put-back"] => Action::PutBack,
            ["install"] => Action::Install,
            ["save-snapshot"] => Action::SaveSnapshot,
            ["install-saved"] => Action::InstallSaved,
            ["put", key] => Action::Put(key.into()),
            ["delete", key] => Action::Delete(key.into()),
            ["purge"] => Action::Purge,
            ["call"] => Action::Call,
            ["replace-key"] => Action::ReplaceKey,
            ["count"] => Action::Count,
            ["restart-agent"] => Action::RestartAgent,
            ["follow"] => Action::Follow,
            ["fill-disk"] => Action::FillDisk,
            ["add"] => Action::Add,
            ["remove"] => Action::Remove,
            ["rotate"] => Action::Rotate,
            ["roll-back", count] => Action::RollBack(count.parse().ok()?),
            ["mend"] => Action::Mend,
            _ => return None,
        };
        let nodes = nodes.split_whitespace().map(|number| number.parse().ok()).collect::<Option<_>>()?;
        Some(Self { action, nodes })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.action {
            Action::Start => write!(out, "start"),
            Action::Stop => write!(out, "stop"),
            Action::Kill => write!(out, "kill"),
            Action::BackUp(name, way) => write!(out, "back-up {name} {}", way.word()),
            Action::Restore(name) => write!(out, "restore {name}"),
            Action::SaveKeys(name, Keys::All) => write!(out, "save-keys {name} all"),
            Action::SaveKeys(name, Keys::Careful) => write!(out, "save-keys {name} careful"),
            Action::RestoreKeys(name) => write!(out, "restore-keys {name}"),
            Action::Empty => write!(out, "empty"),
            Action::Wipe => write!(out, "wipe"),
            Action::Reload(way) => write!(out, "reload {}", way.word()),
            Action::Move(way) => write!(out, "move {}", way.word()),
            Action::Join => write!(out, "join"),
            Action::Fill => write!(out, "fill"),
            Action::Archive => write!(out, "archive"),
            Action::Prune => write!(out, "prune"),
            Action::PutBack => write!(out, "put-back"),
            Action::Install => write!(out, "install"),
            Action::SaveSnapshot => write!(out, "save-snapshot"),
            Action::InstallSaved => write!(out, "install-saved"),
            Action::Put(key) => write!(out, "put {key}"),
            Action::Delete(key) => write!(out, "delete {key}"),
            Action::Purge => write!(out, "purge"),
            Action::Call => write!(out, "call"),
            Action::ReplaceKey => write!(out, "replace-key"),
            Action::Count => write!(out, "count"),
            Action::RestartAgent => write!(out, "restart-agent"),
            Action::Follow => write!(out, "follow"),
            Action::FillDisk => write!(out, "fill-disk"),
            Action::Add => write!(out, "add"),
            Action::Remove => write!(out, "remove"),
            Action::Rotate => write!(out, "rotate"),
            Action::RollBack(count) => write!(out, "roll-back {count}"),
            Action::Mend => write!(out, "mend"),
        }?;
        if !self.nodes.is_empty() {
            write!(out, " on")?;
        }
        self.nodes.iter().try_for_each(|number| write!(out, " {number}"))
    }
}

impl Scenario {
    /// Reads scenarios. Each begins with a line such as `network of 4` or `NAME: network of 4 with private login`, and
    /// `#` begins a comment.
    pub(super) fn parse_all(text: &str) -> Vec<Self> {
        let mut scenarios = Vec::new();
        let lines = text.lines().map(|line| line.split('#').next().unwrap().trim());
        for line in lines.filter(|line| !line.is_empty()) {
            match (Self::parse_first_line(line), Step::parse(line), scenarios.last_mut()) {
                (Some(scenario), ..) => scenarios.push(scenario),
                (_, Some(step), Some(Self { steps, .. })) => steps.push(step),
                _ => panic!("`{line}` is neither `network of N` nor a step after it"),
            }
        }
        scenarios
    }

    fn parse_first_line(line: &str) -> Option<Self> {
        let (name, line) = line.split_once(": ").unwrap_or(("", line));
        let (network, features) = line.split_once(" with ").unwrap_or((line, ""));
        let feature = |word| Feature::WORDS.into_iter().find(|it| it.1 == word).map(|it| it.0);
        Some(Self {
            name: name.to_owned(),
            founders: network.strip_prefix("network of ")?.parse().ok()?,
            features: features.split_whitespace().map(feature).collect::<Option<_>>()?,
            steps: Vec::new(),
        })
    }

    /// Adds a step, and asserts that its text would replay it.
    pub(super) fn push(&mut self, step: &Step) {
        assert_eq!(Step::parse(&step.to_string()).as_ref(), Some(step));
        self.steps.push(step.clone());
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.name.is_empty() {
            write!(out, "{}: ", self.name)?;
        }
        write!(out, "network of {}", self.founders)?;
        if !self.features.is_empty() {
            write!(out, " with")?;
        }
        for (_, word) in Feature::WORDS.iter().filter(|(feature, _)| self.features.contains(feature)) {
            write!(out, " {word}")?;
        }
        writeln!(out)?;
        self.steps.iter().try_for_each(|step| writeln!(out, "{step}"))
    }
}
