//! Recognizes a volume as Kubernetes hands it to a pod: root owns the mount point, and the pod's group may write to it.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

const GROUP_ALL: u32 = 0o070;

/// The group that may use `folder`, if the folder is such a volume.
pub fn group_of_volume(folder: &Path) -> Option<u32> {
    let found = folder.metadata().ok()?;
    let is_lent = found.is_dir() && found.uid() == 0 && found.mode() & GROUP_ALL == GROUP_ALL;
    (is_lent && is_mount_point(folder)).then_some(found.gid())
}

/// Comparing devices would miss a bind mount from the same disk.
#[cfg(target_os = "linux")]
fn is_mount_point(folder: &Path) -> bool {
    use rustix::fs::{AtFlags, CWD, StatxAttributes, StatxFlags, statx};
    statx(CWD, folder, AtFlags::empty(), StatxFlags::empty())
        .is_ok_and(|found| found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT))
}

#[cfg(not(target_os = "linux"))]
fn is_mount_point(_: &Path) -> bool {
    false
}
