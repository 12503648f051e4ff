//! Groups the commands in `dgt help` by audience. clap itself has only one list of them.

use clap::Command;

/// The most columns that help takes.
pub(super) const WIDTH: usize = 100;

/// Each heading, and the names of its commands.
pub(super) const GROUPS: [(&str, &str); 6] = [
    ("Run a node", "start init config status peer doctor healthcheck log operator client"),
    (
        "Use the ledger",
        "container query private contract dec bgt batch block transaction receipt state export feed",
    ),
    (
        "Set up and govern a network",
        "testnet keygen member genesis deploy join topology rotate settings proposal processor identity",
    ),
    ("Back up and recover", "backup keys snapshot archive prune rollback next-start dump load mdb"),
    ("Audit", "verify verify-proof verify-certificate digest"),
    ("About dgt", "completions man version help"),
];

/// Replaces the list of commands in the help of `program` with the groups.
pub(super) fn grouped(program: Command) -> Command {
    let style = *program.get_styles().get_header();
    let group = |(heading, names): (&str, &'static str)| {
        let commands = names.split(' ').filter_map(|name| {
            Some(Command::new(name).about(program.find_subcommand(name)?.get_about()?.clone()))
        });
        // A program that has only these commands lets clap align and wrap them. It adds `help` by itself.
        let mut part = Command::new("dgt")
            .subcommands(commands)
            .disable_help_subcommand(!names.split(' ').any(|name| name == "help"))
            .max_term_width(WIDTH)
            .help_template(format!("{style}{heading}:{style:#}\n{{subcommands}}"));
        part.render_help().ansi().to_string()
    };
    let groups = GROUPS.map(group).join("\n");
    program.before_help(groups.trim_end().to_owned()).help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{{before-help}}{style}Options:{style:#}\n{{options}}"
    ))
}
