/* Runs a clusckpt-vectors/1 file against a C implementation. Define the three functions below:
     cc runner.c yours.c -o run -lcjson                  (cJSON; on Debian, install libcjson-dev)
     ./run VECTORS.json READING
   Prints pass, fail or left (took another allowed path) per case. Exits with 1 on a failure,
   and with 3 if no case passed, or `observe` left out a key or value. Any other part that it
   leaves out is not compared, and a case is left where that hides which result happened. */
#include <cjson/cJSON.h>
#include <stdio.h>
#include <string.h>

void reset(const cJSON *start);     /* set up the initial cluster state */
double call(const cJSON *event);    /* make the call and return its unsigned status */
cJSON *observe(const cJSON *watch); /* return the watched state, in the format of the file */

static cJSON *get(const cJSON *object, const char *name) {
    return cJSON_GetObjectItemCaseSensitive(object, name);
}
static int int_of(const cJSON *object, const char *name) { return get(object, name)->valueint; }

static int returned_as(double status, const cJSON *allowed) {
    const cJSON *item;
    cJSON_ArrayForEach(item, allowed) /* a number, or "failing" */
        if (cJSON_IsString(item) ? status != 0 && status != 997 : item->valuedouble == status)
            return 1;
    return 0;
}
static int agrees(const cJSON *seen, const cJSON *wanted) {
    const cJSON *item;
    if (!cJSON_IsObject(seen) || !cJSON_IsObject(wanted)) return cJSON_Compare(seen, wanted, 1);
    cJSON_ArrayForEach(item, seen)
        if (!agrees(item, get(wanted, item->string))) return 0;
    return 1;
}
static int is_partial; /* whether `observe` left out the registry, or some of another part */
static void dump(const char *before, const cJSON *part) {
    char *text = cJSON_PrintUnformatted(part);
    fprintf(stderr, "%s%s", before, text);
    cJSON_free(text);
}
static const char *run(const cJSON *file, const cJSON *test, int *number) {
    const cJSON *start = get(get(file, "starts"), get(test, "start")->valuestring), *step, *item;
    reset(start);
    cJSON_ArrayForEach(step, get(test, "steps")) {
        const cJSON *allowed = get(step, "allowed");
        int chosen = int_of(cJSON_GetArrayItem(allowed, int_of(step, "chosen")), "observed");
        double status = call(get(step, "event"));
        cJSON *seen = observe(get(start, "watch"));
        int right = 0, on_path = 0, is_exact = 0, is_open = 0;
        cJSON_ArrayForEach(item, allowed) {
            int observed = int_of(item, "observed");
            const cJSON *part, *wanted = cJSON_GetArrayItem(get(file, "observations"), observed);
            int fits = returned_as(status, get(item, "returned")) && agrees(seen, wanted);
            right |= fits, on_path |= fits && observed == chosen;
            is_exact |= fits && observed == chosen && cJSON_Compare(seen, wanted, 1);
            is_open |= fits && observed != chosen;
            is_partial |= fits && get(wanted, "registry") && !get(seen, "registry");
            cJSON_ArrayForEach(part, seen)
                is_partial |= fits && !cJSON_Compare(part, get(wanted, part->string), 1);
        }
        if (!right) {
            fprintf(stderr, "  got %.0f", status), dump(", ", seen);
            cJSON_ArrayForEach(item, allowed) {
                dump("\n  allowed: ", get(item, "returned"));
                dump(", ", cJSON_GetArrayItem(get(file, "observations"), int_of(item, "observed")));
            }
            fputs("\n", stderr);
        }
        cJSON_Delete(seen), ++*number;
        if (!on_path) return right ? "left" : "fail";
        if (is_open && !is_exact && step->next) return "left"; /* later steps assume the choice */
    }
    return "pass";
}
int main(int count, char **given) {
    static char text[1 << 24];
    FILE *stream = count == 3 ? fopen(given[1], "rb") : NULL;
    cJSON *file = stream && fread(text, 1, sizeof text - 1, stream) ? cJSON_Parse(text) : NULL;
    const cJSON *test, *reading;
    int passed = 0, failed = 0, left = 0;
    if (!file) return fputs("usage: run VECTORS.json READING\n", stderr), 2;
    cJSON_ArrayForEach(test, get(file, "cases"))
        cJSON_ArrayForEach(reading, get(test, "readings")) {
            if (strcmp(reading->valuestring, given[2])) continue;
            int number = 0;
            const char *verdict = run(file, test, &number);
            printf("%s %s step %d\n", verdict, get(test, "id")->valuestring, number);
            passed += *verdict == 'p', failed += *verdict == 'f', left += *verdict == 'l';
        }
    fprintf(stderr, "pass %d, fail %d, left %d\n", passed, failed, left);
    if (passed + failed + left == 0) return fputs("no cases for this reading\n", stderr), 2;
    if (passed + failed == 0) return fputs("undecided: no case passed\n", stderr), 3;
    if (!failed && is_partial)
        return fputs("undecided: observe left out data; give null if it is absent\n", stderr), 3;
    return failed > 0;
}
