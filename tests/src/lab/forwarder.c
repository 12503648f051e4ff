// Carries IP packets between network namespaces as slow links would. Many kernels lack netem, which could do the same.
//
// Usage: forwarder MBIT DELAY_MS LOSS_PERCENT BUFFER_MS NAMESPACE UPLINK [NAMESPACE UPLINK]...
//
// It creates the device `uplink` in each namespace. The Nth namespace gets the packets whose destination ends in N.
// Namespaces with the same UPLINK, a number below their count, share one rate and one buffer. An MBIT of 0 is no limit.
// The program prints a line once the devices exist, and ends with its standard input. There, a line `HOST MBIT` gives
// the Nth host, counted from 0, another rate for both directions. A negative rate lets nothing pass.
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

// All packets have the same delay, so those of one line arrive in the order of its queue.
struct line {
  struct packet *oldest, *newest;
  double busy_until, seconds_per_byte;
};

static double delay, loss, buffer;
static int hosts;
// The uplinks, then the downlinks.
static struct line lines[2 * MAX_HOSTS], *uplink_of[MAX_HOSTS];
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

static void set_rate(struct line *line, double mbit) { line->seconds_per_byte = mbit ? 8e-6 / mbit : 0; }

static void enqueue(struct line *line, struct packet *packet, double now, double delay, double loss) {
  if (line->seconds_per_byte < 0 || line->busy_until > now + buffer) return free(packet);
  line->busy_until = (line->busy_until > now ? line->busy_until : now) + packet->size * line->seconds_per_byte;
  // A packet that is lost on its way has still used the line.
  if (drand48() < loss) return free(packet);
  packet->next = NULL;
  packet->arrival = line->busy_until + delay;
  *(line->oldest ? &line->newest->next : &line->oldest) = packet;
  line->newest = packet;
}

static void receive(int host, double now) {
  unsigned char bytes[MTU];
  for (int count = 0; count < READS_PER_TURN; count++) {
    ssize_t size = read(inputs[host].fd, bytes, sizeof bytes);
    if (size <= 0) return;
    int is_ipv4 = size >= 20 && bytes[0] >> 4 == 4;
    if (!is_ipv4 || bytes[19] < 1 || bytes[19] > hosts) continue;
    struct packet *packet = malloc(sizeof *packet + size);
    if (!packet) err(1, "malloc");
    *packet = (struct packet){.host = bytes[19] - 1, .size = size};
    memcpy(packet->bytes, bytes, size);
    enqueue(uplink_of[host], packet, now, delay, loss);
  }
}

// Returns the milliseconds until the next packet is due, or -1 if there is none. Whole milliseconds let one turn
// deliver many packets.
static int deliver(double now) {
  int pause = -1;
  for (struct line *line = lines; line < lines + 2 * hosts; line++) {
    struct packet *packet;
    while ((packet = line->oldest) && packet->arrival <= now) {
      line->oldest = packet->next;
      struct line *downlink = &lines[hosts + packet->host];
      if (line != downlink && downlink->seconds_per_byte) {
        enqueue(downlink, packet, now, 0, 0);
        continue;
      }
      // A device that is down refuses the packet, which is then lost.
      (void)!write(inputs[packet->host].fd, packet->bytes, packet->size);
      free(packet);
    }
    if (!packet) continue;
    int due = (packet->arrival - now) * 1e3 + 1;
    if (pause < 0 || due < pause) pause = due;
  }
  return pause;
}

// Returns whether the input goes on.
static int obey(void) {
  int host;
  double mbit;
  if (scanf("%d %lf%*c", &host, &mbit) != 2 || host < 0 || host >= hosts) return 0;
  set_rate(uplink_of[host], mbit);
  set_rate(&lines[hosts + host], mbit);
  return 1;
}

int main(int count, char **words) {
  hosts = (count - 5) / 2;
  if (hosts < 1 || hosts > MAX_HOSTS) errx(2, "expected 1 to %d namespaces", MAX_HOSTS);
  delay = atof(words[2]) / 1e3;
  loss = atof(words[3]) / 100;
  buffer = atof(words[4]) / 1e3;
  for (int host = 0; host < hosts; host++) {
    int uplink = atoi(words[6 + 2 * host]);
    if (uplink < 0 || uplink >= hosts) errx(2, "there is no uplink %d", uplink);
    uplink_of[host] = &lines[uplink];
    set_rate(uplink_of[host], atof(words[1]));
    inputs[host] = (struct pollfd){.fd = open_device(words[5 + 2 * host]), .events = POLLIN};
  }
  inputs[hosts] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
  // A buffer would hide lines from `poll`.
  setbuf(stdin, NULL);
  srand48(getpid());
  // A real link does not slow down when the nodes are busy.
  setpriority(PRIO_PROCESS, 0, -20);
  puts("ready");
  fflush(stdout);

  while (!inputs[hosts].revents || obey()) {
    if (poll(inputs, hosts + 1, deliver(seconds())) < 0) err(1, "poll");
    double now = seconds();
    for (int host = 0; host < hosts; host++) {
      if (inputs[host].revents & POLLERR) errx(1, "the device of %s is gone", words[5 + 2 * host]);
      if (inputs[host].revents) receive(host, now);
    }
  }
}
