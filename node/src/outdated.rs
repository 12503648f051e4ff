//! Which releases a node works with: the previous one, its own, and all later ones.

use std::fmt;

/// The major and minor version of the previous release.
const OLDEST: (u64, u64) = (0, 6);

/// Another node is older than the previous release. The text names the way out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outdated {
    /// The major and minor version that the node states. The rest is left out, since the node chooses that text.
    Version(u64, u64),
    /// The peer refuses the stream on which every supported release states its version.
    WithoutVitals,
}

impl Outdated {
    /// `None` also if the text is no version, because a later release may write its version differently.
    pub(crate) fn of(version: &str) -> Option<Self> {
        let mut numbers = version.split('.');
        let major = numbers.next()?.parse().ok()?;
        let minor = numbers.next()?.parse().ok()?;
        if (major, minor) < OLDEST { Some(Self::Version(major, minor)) } else { None }
    }
}

impl fmt::Display for Outdated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Version(major, minor) => write!(f, "it runs dgt {major}.{minor}")?,
            Self::WithoutVitals => f.write_str("it runs a dgt that is too old to state its version")?,
        }
        let (major, minor) = OLDEST;
        write!(
            f,
            ", and this node works only with {major}.{minor}.0 and later: upgrade that node to {major}.{minor}.0 \
             first, or stop all nodes and upgrade them together"
        )
    }
}

impl std::error::Error for Outdated {}

#[cfg(test)]
mod tests {
    use super::Outdated;

    #[test]
    fn only_a_version_before_the_previous_release_is_outdated() {
        assert_eq!(Outdated::of("0.5.12-rc.1"), Some(Outdated::Version(0, 5)));
        for version in ["0.6.0", "0.6.0-rc.1", env!("CARGO_PKG_VERSION"), "0.10.0", "1.0.0", "next", "0", ""]
        {
            assert_eq!(Outdated::of(version), None, "{version}");
        }
    }
}
