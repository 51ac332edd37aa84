/* jaas_parsed.h - private to sasl: a JAAS file as the parser leaves it. */
#ifndef PROTOCOL_SASL_JAAS_PARSED_H
#define PROTOCOL_SASL_JAAS_PARSED_H

#include "protocol/sasl/jaas.h"

/* A part of jaas->texts, which moves while it grows. */
struct jaas_text {
    uint32_t at, len;
};

struct jaas_option {
    struct jaas_text key, value;
    uint32_t line;
    bool unset; /* the value refers to a property that is not set; `value` is that name */
};

struct jaas_module {
    struct jaas_text name;
    uint32_t line;
    uint32_t first, count; /* in jaas->options */
};

struct jaas_users {
    struct sasl_user *at;
    uint32_t count, room;
};

struct jaas_section {
    struct jaas_text name;
    uint32_t line;
    uint32_t first, count;      /* in jaas->modules */
    struct jaas_users users[2]; /* by enum sasl_port; jaas_credentials fills them */
};

struct jaas {
    struct mem *mem;
    struct bytes texts;
    struct jaas_section *sections;
    struct jaas_module *modules;
    struct jaas_option *options;
    uint32_t section_count, section_room;
    uint32_t module_count, module_room;
    uint32_t option_count, option_room;
};

static inline struct span jaas_span(const struct jaas *jaas, struct jaas_text text)
{
    return text.len == 0 ? span_text("") : span_make(jaas->texts.at + text.at, text.len);
}

/* Fill *error, and return `err`. */
enum err jaas_refuse(struct jaas_error *error, enum err err, uint32_t line, const char *why);

#endif
