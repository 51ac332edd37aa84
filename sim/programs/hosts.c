#include "sim/programs/hosts.h"

#include "base/array.h"

static bool is_given(const struct programs *programs, uint32_t address)
{
    for (uint32_t i = 0; i < programs->part_count; i++) {
        const char *word = programs->parts[i].command.words[0];
        uint32_t given;

        if (programs->parts[i].kind == PART_ADDRESS && word != NULL &&
            host_parse_address(span_text(word), &given) && given == address) {
            return true;
        }
    }
    return false;
}

void host_init(struct program_host *host, const struct parts_owner *owner, uint32_t process)
{
    static const char *const none[] = {NULL};
    const struct program_command *root = parts_find(owner, PART_ROOT);

    *host = (struct program_host){.address = host_usual_address(process),
                                  .owner = root == NULL ? owner->process : root->name};
    for (uint32_t i = 0; i < ARRAY_COUNT(host->entries); i++) {
        const struct program_command *entry = parts_find(owner, PART_ROOT + i);

        host->entries[i] = entry == NULL ? none : entry->words;
    }
    if (host_entry(host, PART_ADDRESS)[0] != NULL) {
        (void)host_parse_address(span_text(host_entry(host, PART_ADDRESS)[0]), &host->address);
        return;
    }
    while (is_given(owner->programs, host->address)) {
        host->address += GUEST_PROCESS_MAX;
    }
}

bool host_has_word(const struct program_host *host, enum part_kind kind, const char *word)
{
    for (const char *const *it = host_entry(host, kind); *it != NULL; it++) {
        if (strcmp(*it, word) == 0) {
            return true;
        }
    }
    return false;
}

/* No supervisor undoes the action `stop`, so unless-stopped does not differ from always. */
bool host_parse_policy(const char *word, struct host_policy *policy)
{
    static const char limited[] = "on-failure:";

    *policy = (struct host_policy){.when = HOST_RESTART_ON_FAILURE};
    if (strncmp(word, limited, strlen(limited)) == 0) {
        return text_parse_u64(span_text(word + strlen(limited)), &policy->count_max) == ERR_OK;
    }
    if (strcmp(word, "always") == 0 || strcmp(word, "unless-stopped") == 0) {
        policy->when = HOST_RESTART_ALWAYS;
    } else if (strcmp(word, "no") == 0) {
        policy->when = HOST_RESTART_NO;
    } else if (strcmp(word, "on-failure") != 0) {
        return false;
    }
    return true;
}

/* ---- addresses ---- */

bool host_parse_address(struct span text, uint32_t *address)
{
    *address = 0;
    for (uint32_t i = 0; i < 4; i++) {
        const uint8_t *dot = text.len == 0 ? NULL : memchr(text.at, '.', text.len);
        const size_t len = dot == NULL ? text.len : (size_t)(dot - text.at);
        uint64_t byte;

        if ((dot == NULL) != (i == 3) || text_parse_u64(span_make(text.at, len), &byte) != ERR_OK ||
            byte > 255) {
            return false;
        }
        *address = *address << 8 | (uint32_t)byte;
        text = dot == NULL ? text : span_make(dot + 1, text.len - len - 1);
    }
    return *address >> 24 != 0 && *address >> 24 != 127 && *address >> 24 < 224;
}

void host_put_address(uint32_t address, struct text *text)
{
    text_format(text, "%u.%u.%u.%u", address >> 24, address >> 16 & 255, address >> 8 & 255,
                address & 255);
}

/* ---- the command ---- */

static void add_variable(struct bytes *list, const char *variable)
{
    const char *const *earlier = (const void *)list->at;

    for (size_t i = 0; i < list->len / sizeof(*earlier); i++) {
        if (strncmp(earlier[i], variable, strcspn(variable, "=") + 1) == 0) {
            return;
        }
    }
    bytes_raw(list, &variable, sizeof(variable));
}

/* With a root, nothing may come from the simulator's machine: an image may lack its locale. */
const struct program_command *host_adapt(struct mem *mem, const struct program_host *host,
                                         const struct program_command *command)
{
    struct program_command *adapted = mem_get(mem, sizeof(*adapted));
    const char *const *variable = command->environment;
    struct bytes list;

    bytes_init(&list, mem);
    for (; variable < command->environment + command->own_variables; variable++) {
        bytes_raw(&list, variable, sizeof(*variable));
    }
    for (const char *const *it = host_entry(host, PART_ENVIRONMENT); *it != NULL; it++) {
        add_variable(&list, *it);
    }
    for (; host_root(host) == NULL && *variable != NULL; variable++) {
        add_variable(&list, *variable);
    }
    bytes_raw(&list, &(const char *){NULL}, sizeof(*variable));
    if (adapted == NULL || list.failed) {
        return NULL;
    }
    *adapted = *command;
    adapted->environment = (const void *)list.at;
    adapted->path = host_root(host) == NULL ? command->path : command->words[0];
    return adapted;
}

/* ---- paths ---- */

const char *host_path_below(const char *path, const char *folder)
{
    const size_t len = strlen(folder);

    return strncmp(path, folder, len) == 0 && (path[len] == 0 || path[len] == '/') ? path + len
                                                                                   : NULL;
}

const char *const *host_find_copy(const struct program_host *host, const char *path)
{
    const char *const *found = NULL;

    for (const char *const *pair = host_entry(host, PART_COPY); *pair != NULL; pair += 2) {
        if (host_path_below(path, pair[1]) != NULL &&
            (found == NULL || strlen(pair[1]) > strlen(found[1]))) {
            found = pair;
        }
    }
    return found;
}
