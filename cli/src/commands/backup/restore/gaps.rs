//! Names what a restored node still lacks.

use ledger::private::PrivateFile;

use crate::local::node_flags::settings_of;
use dgt::home::Home;
use dgt::login::ClientFile;
use dgt::reason::reason;
use dgt::tls::PortsTls;

/// Names a TLS file that the settings expect in the `etc` of another folder, but that is in this node's `etc`.
pub(super) fn moved_certificate(home: &Home) -> Option<String> {
    let settings = settings_of(home).ok()?;
    let paths = [
        &settings.tls_certificate,
        &settings.tls_key,
        &settings.admin_tls_certificate,
        &settings.admin_tls_key,
    ];
    paths.into_iter().flatten().filter(|path| !path.exists()).find_map(|path| {
        let old_etc = path.ancestors().find(|folder| folder.ends_with("etc"))?;
        let restored = home.path().join("etc").join(path.strip_prefix(old_etc).ok()?);
        restored.exists().then(|| {
            format!(
                "the node cannot start, because its settings name {}, which is now {}. Correct the paths in etc/dgt.toml",
                path.display(),
                restored.display()
            )
        })
    })
}

/// What the node's settings ask for, but its folder or the machine does not have.
pub(super) fn of(home: &Home) -> Vec<String> {
    let settings = match settings_of(home) {
        Ok(settings) => settings,
        Err(error) => return vec![format!("the node cannot start with its settings: {}", reason(&error))],
    };
    let mut gaps = Vec::new();
    if let Err(error) = PortsTls::load(&settings) {
        gaps.push(format!("the node cannot start without its certificates: {}", reason(&error)));
    }
    if settings.login && matches!(ClientFile::of(home).read(), Ok(None)) {
        gaps.push(
            "the node requires a login, but etc/clients.toml is missing: issue new tokens with `dgt client add`"
                .to_owned(),
        );
    }
    gaps
}

/// Whether a holder's node has no private store. That is expected after `--no-private` and `--private none`.
pub(super) fn lacks_private_store(home: &Home) -> bool {
    let is_holder = settings_of(home).is_ok_and(|settings| settings.private_member.is_some());
    is_holder && !PrivateFile::in_folder(&home.data()).exists()
}
