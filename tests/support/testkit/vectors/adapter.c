/* An implementation for runner.c that asks another process: ADAPTER is its command (POSIX). */
#define _POSIX_C_SOURCE 200809L
#include <cjson/cJSON.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static FILE *to, *from;

static void start_adapter(void) {
  int there[2], back[2];
  if (pipe(there) || pipe(back)) exit(2);
  if (!fork()) {
    dup2(there[0], 0), dup2(back[1], 1), close(there[1]), close(back[0]);
    execl("/bin/sh", "sh", "-c", getenv("ADAPTER"), (char *)0);
    exit(2);
  }
  close(there[0]), close(back[1]);
  to = fdopen(there[1], "w"), from = fdopen(back[0], "r");
}

static cJSON *ask(const char *method, const cJSON *given) {
  static char line[1 << 20];
  char *text = cJSON_PrintUnformatted(given);
  if (!to) start_adapter();
  fprintf(to, "%s %s\n", method, text);
  fflush(to);
  free(text);
  return cJSON_Parse(fgets(line, sizeof line, from) ? line : "null");
}

void reset(const cJSON *start) { cJSON_Delete(ask("reset", start)); }
cJSON *observe(const cJSON *watch) { return ask("observe", watch); }
double call(const cJSON *event) {
  cJSON *status = ask("call", event);
  double number = cJSON_GetNumberValue(status);
  cJSON_Delete(status);
  return number;
}
