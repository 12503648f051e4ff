# Runs a command on the machine that the scripts in .ci expect: Debian 12, with Rust, micromamba, Docker and root.
name: debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

jobs:
  run:
    runs-on: ubuntu-latest
    container:
      image: rust:bookworm
      # Docker cannot keep its layers on the container's own overlay.
      options: --privileged --init --shm-size 2g --volume /var/lib/docker
    steps:
      - uses: actions/checkout@v5
        with:
          # The releases are built from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Set up git, Rust and Docker
        run: |
          git config --system --add safe.directory "$PWD"
          rustup toolchain install
          rustup component add clippy rustfmt
          apt-get update -qq
          apt-get install -qq --yes docker.io
          # A control group can pass on its controllers only while it has no processes of its own.
          mkdir /sys/fs/cgroup/job
          xargs -n 1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/job/cgroup.procs || true
          echo +cpu +io +memory +pids >/sys/fs/cgroup/cgroup.subtree_control
          # The tests mount their folders and use published ports, so the runner's Docker will not do.
          umount /var/run/docker.sock
          setsid --fork dockerd >/var/log/dockerd.log 2>&1
      - run: ${{ inputs.command }}
