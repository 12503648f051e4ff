"""Keccak-256, from which accounts are derived. `hashlib` has only SHA-3, which pads differently."""

_RATE = 136
_MASK = (1 << 64) - 1


def keccak256(message: bytes, padding: int = 0x01) -> bytes:
    """For short, public input only. With a `padding` of 0x06 it is SHA3-256."""
    padded = bytearray(message) + bytes([padding]) + bytes(-(len(message) + 1) % _RATE)
    padded[-1] |= 0x80
    lanes = [0] * 25
    for start in range(0, len(padded), _RATE):
        for index in range(_RATE // 8):
            lanes[index] ^= int.from_bytes(padded[start + 8 * index : start + 8 * index + 8], "little")
        lanes = _permute(lanes)
    return b"".join(lane.to_bytes(8, "little") for lane in lanes[:4])


def _rotate(lane: int, bits: int) -> int:
    return (lane << bits | lane >> (64 - bits)) & _MASK


def _permute(lanes: list[int]) -> list[int]:
    """Keccak-f[1600]. The lane at (x, y) has the index x + 5y."""
    register = 1
    for _ in range(24):
        # Theta
        sums = [lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20] for x in range(5)]
        lanes = [lane ^ sums[(at - 1) % 5] ^ _rotate(sums[(at + 1) % 5], 1) for at, lane in enumerate(lanes)]
        # Rho and pi
        moved, x, y = lanes.copy(), 1, 0
        for step in range(24):
            lane = _rotate(lanes[x + 5 * y], (step + 1) * (step + 2) // 2 % 64)
            x, y = y, (2 * x + 3 * y) % 5
            moved[x + 5 * y] = lane
        # Chi
        lanes = [
            moved[row + x] ^ (~moved[row + (x + 1) % 5] & moved[row + (x + 2) % 5])
            for row in range(0, 25, 5)
            for x in range(5)
        ]
        # Iota
        for bit in range(7):
            lanes[0] ^= (register & 1) << ((1 << bit) - 1)
            register = register << 1 ^ (0x171 if register & 0x80 else 0)
    return lanes
