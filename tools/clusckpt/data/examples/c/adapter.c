/* A minimal clusckpt-adapter/1 adapter with an in-memory cluster. It follows Microsoft's page
 * "Checkpointing" literally: changes are captured at once. Needs POSIX and cJSON (libcjson-dev):
 *   cc -Wall -Wextra -O2 -o adapter adapter.c -lcjson
 *   clusckpt conform --reading mscs-page -- ./adapter
 * Not supported: other calls, MoveClusterGroup without a node, and the fields in REFUSED. */
#include <cjson/cJSON.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#define REFUSED "\"(dependencies|crypto_.+|possible_owners|view|access|host_node|input_bytes)\":"
#define NO_KEY "^$|^[\\]|[\\][\\]|[\\]$|^(HKLM|HKEY_LOCAL_MACHINE)([\\]|$)|[^\\]{256}"
#define ADD "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
#define DELETE "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"
static const char CAPABILITIES[] =
    "{\"protocol\": \"clusckpt-adapter/1\", \"implementation\": {\"name\": \"c\"}, \"calls\": ["
    "\"RegSetValueEx\", \"ClusterResourceControl\", \"OnlineClusterResource\", "
    "\"OfflineClusterResource\", \"MoveClusterGroup\", \"list_subkeys\"], "
    "\"excluded_inputs\": [\"nuls\", \"long-names\"], " /* limits of cJSON and of `find` */
    "\"observes\": [\"states\", \"owners\", \"registry\"]}";

static cJSON *seen, *states, *owners, *registry; /* keyed by resource, group and node */
static cJSON *resources; /* from reset, plus `host` (current node) and `copies` (keyed by root) */

/* Object helpers. Like the registry, cJSON compares names case-insensitively. */
#define get cJSON_GetObjectItem
#define text(object, name) cJSON_GetStringValue(get(object, name))
static cJSON *set(cJSON *object, const char *name, cJSON *value) {
    cJSON_DeleteItemFromObject(object, name);
    cJSON_AddItemToObject(object, name, value);
    return value;
}
static int matches(const char *given, const char *pattern) {
    regex_t compiled;
    int fits = !regcomp(&compiled, pattern, REG_EXTENDED | REG_ICASE | REG_NOSUB);
    fits = fits && !regexec(&compiled, given, 0, NULL, 0);
    return regfree(&compiled), fits;
}

/* Registry trees. A key holds its subkeys, plus an object of values under the empty name. */
static cJSON *find(cJSON *key, const char *path, int create) {
    char name[256] = "";
    size_t n = strcspn(path, "\\");
    cJSON *below = get(key, strncat(name, path, n < 255 ? n : 255));
    if (!below && create)
        set(below = set(key, name, cJSON_CreateObject()), "", cJSON_CreateObject());
    return below && path[n] ? find(below, path + n + 1, create) : below;
}
static void replace(cJSON *key, const cJSON *other) { /* with a copy of other's contents */
    cJSON *copy = cJSON_Duplicate(other, 1), *contents = key->child;
    key->child = copy->child, copy->child = contents;
    cJSON_Delete(copy);
}

/* The checkpoint rules: restore the trees of a resource that has just come online or moved, and
 * capture those of a resource that stayed online. Capturing an unchanged tree has no effect. */
static void follow_rules(void) {
    cJSON *one, *stored;
    cJSON_ArrayForEach(one, resources) {
        int online = !strcmp(text(states, one->string), "Online");
        const char *node = online ? text(owners, text(one, "group")) : "";
        int stays = !strcmp(text(one, "host"), node);
        cJSON_ArrayForEach(stored, (online ? get(one, "copies") : NULL)) {
            cJSON *tree = find(get(registry, node), stored->string, 1);
            replace(stays ? stored : tree, stays ? tree : stored);
        }
        set(one, "host", cJSON_CreateString(node));
    }
}
static int control(cJSON *resource, const char *code, const char *root) { /* -1: not supported */
    cJSON *keys = get(registry, text(owners, text(resource, "group")));
    cJSON *copies = get(resource, "copies");
    int adds = !strcmp(code, ADD);
    if (!adds && strcmp(code, DELETE)) return -1;
    if (!root || matches(root, NO_KEY)) return 87;                   /* ERROR_INVALID_PARAMETER */
    if (adds && get(copies, root)) return 183;                       /* ERROR_ALREADY_EXISTS */
    if (!(adds ? find(keys, root, 0) : get(copies, root))) return 2; /* ERROR_FILE_NOT_FOUND */
    if (adds) replace(set(copies, root, cJSON_CreateObject()), find(keys, root, 0));
    else cJSON_DeleteItemFromObject(copies, root);
    return 0;
}

/* The protocol. */
static cJSON *reset(const cJSON *given) { /* NULL: a checkpointed key does not exist */
    const cJSON *cluster = get(given, "cluster"), *one, *each;
    cJSON_Delete(seen), cJSON_Delete(resources), resources = cJSON_CreateObject();
    seen = cJSON_Parse("{\"states\": {}, \"owners\": {}, \"registry\": {}}");
    states = get(seen, "states"), owners = get(seen, "owners"), registry = get(seen, "registry");
    cJSON_ArrayForEach(one, get(cluster, "nodes")) {
        cJSON *keys = set(registry, one->valuestring, cJSON_CreateObject());
        cJSON_ArrayForEach(each, get(get(given, "registry"), one->valuestring))
            set(find(keys, each->string, 1), "", cJSON_Duplicate(each, 1));
    }
    cJSON_ArrayForEach(one, get(cluster, "groups"))
        set(owners, text(one, "name"), cJSON_CreateString(text(one, "owner")));
    cJSON_ArrayForEach(one, get(cluster, "resources")) {
        cJSON *resource = set(resources, text(one, "name"), cJSON_Duplicate(one, 1));
        set(states, resource->string, cJSON_CreateString("Offline"));
        set(resource, "host", cJSON_CreateString(""));
        set(resource, "copies", cJSON_CreateObject());
        cJSON_ArrayForEach(each, get(one, "registry_checkpoints"))
            if (control(resource, ADD, text(each, "key"))) return NULL;
    }
    return cJSON_CreateNull();
}
static cJSON *observe(const cJSON *wanted, cJSON *from) { /* JSON null if it is missing */
    if (!from) return cJSON_CreateNull();
    if (cJSON_IsString(wanted)) return cJSON_Duplicate(from, 1);
    cJSON *found = cJSON_CreateObject(), *values = get(from, "") ? get(from, "") : from, *one;
    cJSON_ArrayForEach(one, wanted) /* an array of names, or an object of nested requests */
        if (one->string) set(found, one->string, observe(one, find(from, one->string, 0)));
        else set(found, one->valuestring, observe(one, get(values, one->valuestring)));
    return found;
}
static cJSON *subkeys(const cJSON *key) {
    cJSON *names = cJSON_CreateArray(), *below;
    cJSON_ArrayForEach(below, key)
        if (*below->string) cJSON_AddItemToArray(names, cJSON_CreateString(below->string));
    return names;
}
static cJSON *answer(const char *method, const cJSON *given) { /* NULL: not supported */
    const char *name = text(given, "resource"), *group = text(given, "group");
    cJSON *keys = get(registry, text(given, "node")), *result;
    int moves = !strcmp(method, "MoveClusterGroup"), status = 0;
    if (!strcmp(method, "initialize")) return cJSON_Parse(CAPABILITIES);
    if (!strcmp(method, "observe")) return observe(given, seen);
    if (!strcmp(method, "list_subkeys")) return subkeys(find(keys, text(given, "key"), 0));
    if (!strcmp(method, "shutdown")) /* stop reading requests */
        return freopen("/dev/null", "r", stdin) ? cJSON_CreateNull() : NULL;
    if (!strcmp(method, "reset")) return reset(given);
    if (!strcmp(method, "RegSetValueEx"))
        set(get(find(keys, text(given, "key"), 1), ""), text(given, "name"),
            cJSON_Duplicate(get(given, "value"), 1));
    else if (moves && !get(owners, group)) status = 5013; /* ERROR_GROUP_NOT_FOUND */
    else if (moves && keys) set(owners, group, cJSON_CreateString(keys->string));
    else if (!matches(method, "^(ClusterResourceControl|O(n|ff)lineClusterResource)$")) return NULL;
    else if (!get(resources, name)) status = 5007; /* ERROR_RESOURCE_NOT_FOUND */
    else if (!get(given, "code"))
        set(states, name, cJSON_CreateString(method[1] == 'n' ? "Online" : "Offline"));
    else status = control(get(resources, name), text(given, "code"), text(given, "input"));
    follow_rules(), follow_rules(); /* a restore can trigger another resource's capture */
    cJSON_AddNumberToObject(result = status < 0 ? NULL : cJSON_CreateObject(), "returned", status);
    return result;
}
int main(void) {
    char *line = NULL, *json;
    for (size_t size = 0; getline(&line, &size, stdin) > 0; cJSON_free(json)) {
        cJSON *reply = cJSON_Parse(line); /* the request, which becomes its response */
        const char *method = matches(line, REFUSED) ? "" : text(reply, "method");
        cJSON *result = answer(method, get(reply, "params"));
        if (result) set(reply, "result", result);
        else set(reply, "error", cJSON_Parse("{\"code\":-32602, \"message\":\"not supported\"}"));
        cJSON_DeleteItemFromObject(reply, "method"), cJSON_DeleteItemFromObject(reply, "params");
        json = cJSON_PrintUnformatted(reply); /* a request without an id gets no response */
        printf(get(reply, "id") ? "%s\n" : "%.0s", json), fflush(stdout), cJSON_Delete(reply);
    }
}
