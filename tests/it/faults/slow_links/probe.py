"""Sends datagrams between hosts, and prints when each that arrived was sent and received, in milliseconds.

Usage: probe.py ADDRESS COUNT PREFIX...
It runs on the host with ADDRESS. Each PREFIX is a command that enters a host, which then sends COUNT datagrams at once.
"""

import json
import socket
import struct
import subprocess
import sys
import time

PORT = 9000
# With the headers of IP and UDP, a packet has 1,250 bytes.
PAYLOAD = 1222
SO_RCVBUFFORCE, SO_TIMESTAMPNS = 33, 35

address, count, *prefixes = sys.argv[1:]
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

if not prefixes:
    # All senders begin together, when their input ends.
    print(flush=True)
    sys.stdin.read()
    for _ in range(int(count)):
        port.sendto(struct.pack("d", time.time()).ljust(PAYLOAD), (address, PORT))
    sys.exit()

# The kernel keeps and times the datagrams, so it does not matter when this process runs.
port.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 25)
port.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
port.bind((address, PORT))
send = [sys.executable, __file__, address, count]
senders = [subprocess.Popen(it.split() + send, stdin=subprocess.PIPE, stdout=subprocess.PIPE) for it in prefixes]
for sender in senders:
    sender.stdout.readline()
for sender in senders:
    sender.stdin.close()
assert all(sender.wait() == 0 for sender in senders)

arrived = []
port.settimeout(0.5)
try:
    while True:
        payload, [(_, _, stamp)], _, _ = port.recvmsg(PAYLOAD, 64)
        seconds, nanoseconds = struct.unpack("ll", stamp)
        arrived.append([struct.unpack_from("d", payload)[0] * 1e3, seconds * 1e3 + nanoseconds / 1e6])
except socket.timeout:
    print(json.dumps(arrived))
