//! Tests a Docker container's privileges and a node's handling of a full volume. Also checks that a node from another
//! network is refused.

use tests::docker::{Containers, HOME, docker, try_docker};
use tests::node;
use tests::user::assert_says;

mod long {
    use std::fs::File;

    use tests::docker::Project;
    use tests::wait::wait;

    use crate::operate::docker::new_batch;

    use super::*;

    /// More than the reserve for governance. With less, the node refuses writes until its peers have reported their disks.
    const VOLUME_MIB: u64 = 80;
    /// Half of the free space that a validator needs to vote.
    const LEFT_MIB: u64 = 16;

    #[test]
    #[ignore = "needs Docker"]
    fn a_node_with_a_full_volume_recovers_when_space_is_freed() {
        tests::docker::require_docker();
        let mut network = Containers::create(1, 4);
        // Make one node's volume a small tmpfs. A second Docker container keeps the tmpfs mounted, since unmounting it
        // would discard its contents.
        network.project_mut().change(&format!(
            "services:\n  keeper:\n    image: ${{DGT_IMAGE}}\n    environment: {{DGT_HOME: /tmp/keeper, DGT_API_PUBLISHED: 127.0.0.1}}\n    \
             tmpfs: [/tmp]\n    volumes: [\"c1-4:/keep\"]\n  create:\n    depends_on: {{keeper: {{condition: service_started}}}}\nvolumes:\n  c1-4:\n    \
             driver_opts: {{type: tmpfs, device: tmpfs, o: \"size={VOLUME_MIB}m\"}}\n"
        ));
        network.project().compose(&["up", "--detach"]);
        network.commit(3, &new_batch(), network.all());

        let filler = node::folder();
        let fill = |mib: u64| {
            let file = filler.path().join("filler");
            File::create(&file).unwrap().set_len(mib << 20).unwrap();
            let to = format!("{}:/keep/filler", network.project().container("keeper"));
            docker(&["cp", &file.display().to_string(), &to]);
        };
        fill(VOLUME_MIB - LEFT_MIB);
        wait("the node runs out of space", || {
            network.commit(0, &new_batch(), 0..3);
            match network.status(3)["fault"].as_str() {
                Some(fault) if fault.contains("must stay free") => Ok(()),
                fault => Err(format!("the node's reported fault is {fault:?}")),
            }
        });
        let refused = network.client(3).try_submit(&[new_batch()]).unwrap();
        assert_eq!(refused.status, 503, "{refused:?}");
        fill(0);
        network.wait_ready([3]);
        network.commit(3, &new_batch(), network.all());
    }

    #[test]
    #[ignore = "needs Docker"]
    fn all_nodes_refuse_a_node_of_another_network() {
        tests::docker::require_docker();
        let network = Containers::up(1, 4);
        let other = network.another();
        let (ours, theirs): (&Project, &Project) = (network.project(), other.project());
        theirs.compose(&["up", "create"]);
        theirs.compose(&["up", "--detach", "--no-deps", "c1-1"]);
        // The foreign node dials the hosts c1-2.c1, c1-3.c1 and c1-4.c1. On our Docker network, those names resolve to our
        // nodes.
        docker(&["network", "connect", &ours.full_name("c1"), &theirs.container("c1-1")]);
        wait("the foreign node reports why it is refused", || {
            // Docker's proxy closes connections until the node listens.
            let answer = other.client(0).try_get("/status").map_err(|error| error.to_string())?;
            let status = answer.json()["data"]["node"].take();
            let links = status["links"].as_array().cloned().unwrap_or_default();
            assert!(links.iter().all(|link| link["is_up"] == false), "{status}");
            let has_reason =
                links.iter().any(|link| link["trouble"].to_string().contains("another network id"));
            if has_reason { Ok(()) } else { Err(status.to_string()) }
        });
        network.commit(0, &new_batch(), network.all());
        for index in network.all() {
            let status = network.status(index);
            let links = status["links"].as_array().cloned().unwrap_or_default();
            assert!(links.iter().all(|link| link["is_up"] == true), "{status}");
        }
    }

    #[test]
    #[ignore = "needs Docker"]
    fn a_container_has_minimal_privileges_and_stops_cleanly() {
        tests::docker::require_docker();
        let network = Containers::up(1, 1);
        for (format, expected) in [
            ("{{.Config.User}}", "65532:65532"),
            (
                "{{.HostConfig.ReadonlyRootfs}} {{.HostConfig.CapDrop}} {{.HostConfig.Privileged}}",
                "true [ALL] false",
            ),
            (
                "{{.HostConfig.SecurityOpt}} {{.HostConfig.RestartPolicy.Name}}",
                "[no-new-privileges:true] unless-stopped",
            ),
            ("{{.Config.StopSignal}} {{len .Mounts}}", "SIGTERM 1"),
            ("{{.HostConfig.LogConfig.Config}}", "map[max-file:5 max-size:10m]"),
        ] {
            assert_eq!(network.inspect(0, format), expected, "{format}");
        }
        let limits =
            network.inspect(0, "{{.HostConfig.Memory}} {{.HostConfig.NanoCpus}} {{.HostConfig.PidsLimit}}");
        assert!(limits.split(' ').all(|limit| limit.parse::<u64>().unwrap() > 0), "{limits}");
        let project = network.project();
        let printed =
            project.compose(&["exec", "-T", "c1-1", "dgt", "bgt", "set", "carol", "100", "--wait", "20"]);
        assert_says(&printed, "opened carol with 100");
        assert!(project.compose(&["exec", "-T", "c1-1", "dgt", "bgt", "show", "carol"]).contains("100"));

        // The image has no shell.
        let container = project.container("c1-1");
        assert_ne!(try_docker(&["exec", &container, "/bin/sh"]).code, Some(0));
        let files = |network: &Containers| {
            let copy = node::folder();
            network.project().copy_out("c1-1", &format!("{HOME}/."), copy.path());
            let of = |folder: &str| std::fs::read_dir(copy.path().join(folder)).unwrap();
            let names = ["data", "keys"].into_iter().flat_map(of);
            names.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect::<Vec<_>>()
        };
        let is_lock = |name: &String| name.ends_with(".lock") || name.ends_with("-lock");
        assert!(files(&network).iter().any(is_lock));
        docker(&["stop", &container]);
        assert_eq!(network.inspect(0, "{{.State.ExitCode}}"), "0");
        let left = files(&network);
        assert!(!left.iter().any(is_lock) && left.iter().any(|name| name == "block-01.lmdb"), "{left:?}");
    }
}
