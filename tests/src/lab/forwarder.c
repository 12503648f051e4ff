// Carries IP packets between network namespaces as slow links would. Many kernels lack netem, which could do the same.
//
// Usage: forwarder MBIT DELAY_MS LOSS_PERCENT BUFFER_MS NAMESPACE UPLINK [NAMESPACE UPLINK]...
//
// It creates the device `uplink` in each namespace. The Nth namespace gets the packets whose destination ends in N.
// Namespaces with the same UPLINK, a number below their count, share one rate and one buffer. An MBIT of 0 is no limit.
// The program prints a line once the devices exist, and ends with its standard input.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define MAX_HOSTS 253
#define MTU 1500
// So that one busy host cannot hold up the packets that are due.
#define READS_PER_TURN 64

struct packet {
  struct packet *next;
  double arrival;
  int host;
  size_t size;
  unsigned char bytes[];
};

// All packets have the same delay, so those of one uplink arrive in the order of its queue.
struct uplink {
  struct packet *oldest, *newest;
  double busy_until;
};

static double seconds_per_byte, delay, loss, buffer;
static int hosts;
static struct uplink uplinks[MAX_HOSTS], *uplink_of[MAX_HOSTS];
// The hosts' devices, then the standard input.
static struct pollfd inputs[MAX_HOSTS + 1];

static double seconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec * 1e-9;
}

static int open_device(const char *namespace) {
  char path[256];
  snprintf(path, sizeof path, "/var/run/netns/%s", namespace);
  int place = open(path, O_RDONLY);
  if (place < 0 || setns(place, CLONE_NEWNET) != 0) err(1, "%s", path);
  close(place);
  struct ifreq device = {.ifr_name = "uplink", .ifr_flags = IFF_TUN | IFF_NO_PI};
  int tun = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (tun < 0 || ioctl(tun, TUNSETIFF, &device) != 0) err(1, "/dev/net/tun");
  return tun;
}

static void enqueue(struct uplink *uplink, const unsigned char *bytes, size_t size, double now) {
  int is_ipv4 = size >= 20 && bytes[0] >> 4 == 4;
  if (!is_ipv4 || bytes[19] < 1 || bytes[19] > hosts || uplink->busy_until > now + buffer) return;
  uplink->busy_until = (uplink->busy_until > now ? uplink->busy_until : now) + size * seconds_per_byte;
  // A packet that is lost on its way has still used the uplink.
  if (drand48() < loss) return;
  struct packet *packet = malloc(sizeof *packet + size);
  if (!packet) err(1, "malloc");
  *packet = (struct packet){.arrival = uplink->busy_until + delay, .host = bytes[19] - 1, .size = size};
  memcpy(packet->bytes, bytes, size);
  *(uplink->oldest ? &uplink->newest->next : &uplink->oldest) = packet;
  uplink->newest = packet;
}

static void receive(int host, double now) {
  unsigned char bytes[MTU];
  for (int count = 0; count < READS_PER_TURN; count++) {
    ssize_t size = read(inputs[host].fd, bytes, sizeof bytes);
    if (size <= 0) return;
    enqueue(uplink_of[host], bytes, size, now);
  }
}

// Returns the milliseconds until the next packet is due, or -1 if there is none. Whole milliseconds let one turn
// deliver many packets.
static int deliver(double now) {
  int pause = -1;
  for (struct uplink *uplink = uplinks; uplink < uplinks + hosts; uplink++) {
    struct packet *packet;
    while ((packet = uplink->oldest) && packet->arrival <= now) {
      // A device that is down refuses the packet, which is then lost.
      (void)!write(inputs[packet->host].fd, packet->bytes, packet->size);
      uplink->oldest = packet->next;
      free(packet);
    }
    if (!packet) continue;
    int due = (packet->arrival - now) * 1e3 + 1;
    if (pause < 0 || due < pause) pause = due;
  }
  return pause;
}

int main(int count, char **words) {
  hosts = (count - 5) / 2;
  if (hosts < 1 || hosts > MAX_HOSTS) errx(2, "expected 1 to %d namespaces", MAX_HOSTS);
  double mbit = atof(words[1]);
  seconds_per_byte = mbit > 0 ? 8e-6 / mbit : 0;
  delay = atof(words[2]) / 1e3;
  loss = atof(words[3]) / 100;
  buffer = atof(words[4]) / 1e3;
  for (int host = 0; host < hosts; host++) {
    int uplink = atoi(words[6 + 2 * host]);
    if (uplink < 0 || uplink >= hosts) errx(2, "there is no uplink %d", uplink);
    uplink_of[host] = &uplinks[uplink];
    inputs[host] = (struct pollfd){.fd = open_device(words[5 + 2 * host]), .events = POLLIN};
  }
  inputs[hosts] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
  srand48(getpid());
  // A real link does not slow down when the nodes are busy.
  setpriority(PRIO_PROCESS, 0, -20);
  puts("ready");
  fflush(stdout);

  while (!inputs[hosts].revents) {
    if (poll(inputs, hosts + 1, deliver(seconds())) < 0) err(1, "poll");
    double now = seconds();
    for (int host = 0; host < hosts; host++) {
      if (inputs[host].revents & POLLERR) errx(1, "the device of %s is gone", words[5 + 2 * host]);
      if (inputs[host].revents) receive(host, now);
    }
  }
}
