use crate::Key;

/// A key that acts for a member of the network: one that the member has enrolled, or its admin key.
///
/// Any member can give its users any role. So a role means something only together with the member.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct User {
    /// The member's id: its first admin key, also after that was replaced. Names are not unique.
    pub member: Key,
    /// What the member calls it. `None` for the admin key itself.
    pub label: Option<String>,
    /// The admin key has none.
    pub roles: Vec<String>,
}

impl User {
    /// Whether it is a user of this member, and has this role.
    pub fn is(&self, member: &Key, role: &str) -> bool {
        self.member == *member && self.has_role(role)
    }

    /// Whether its own member, whichever that is, has given it this role.
    pub fn has_role(&self, role: &str) -> bool {
        self.roles.iter().any(|own| own == role)
    }

    /// From the node's text: the member, the label and the roles, separated by spaces.
    pub(crate) fn parse(text: &str) -> Self {
        let mut words = text.split(' ').map(String::from);
        Self { member: Key(words.next().unwrap_or_default()), label: words.next(), roles: words.collect() }
    }
}
