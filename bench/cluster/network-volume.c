// Makes a process's disk behave like a network volume, through LD_PRELOAD. Each fsync takes VOLUME_SYNC_US longer, and a token
// bucket admits VOLUME_SYNCS_PER_S of them per second. Bandwidth and background write-back are not modelled.
// Each fsync appends one byte to the file VOLUME_TALLY, so that file's size is the count.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

// An idle volume saves up this many seconds of its rate.
static constexpr double burst_s = 0.02;

static pthread_mutex_t bucket = PTHREAD_MUTEX_INITIALIZER;
static double latency_s, rate, tokens, refilled_s;
static int tally;
static int (*real_fsync)(int), (*real_fdatasync)(int);

[[gnu::constructor]] static void configure() {
  latency_s = atof(getenv("VOLUME_SYNC_US")) / 1e6;
  rate = atof(getenv("VOLUME_SYNCS_PER_S"));
  tally = open(getenv("VOLUME_TALLY"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  real_fsync = dlsym(RTLD_NEXT, "fsync");
  real_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
}

static void throttle() {
  if (write(tally, "", 1) != 1) abort();
  pthread_mutex_lock(&bucket);
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  double now_s = now.tv_sec + now.tv_nsec / 1e9;
  tokens += (now_s - refilled_s) * rate;
  if (tokens > burst_s * rate) tokens = burst_s * rate;
  refilled_s = now_s;
  // A negative balance is the queue of earlier fsyncs.
  double delay_s = latency_s + (tokens < 0 ? -tokens / rate : 0);
  tokens -= 1;
  pthread_mutex_unlock(&bucket);
  struct timespec left = {(time_t)delay_s, (long)((delay_s - (time_t)delay_s) * 1e9)};
  while (nanosleep(&left, &left) != 0) continue;
}

int fsync(int fd) {
  throttle();
  return real_fsync(fd);
}

int fdatasync(int fd) {
  throttle();
  return real_fdatasync(fd);
}
