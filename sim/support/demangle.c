/* Source: Itanium C++ ABI, section 5.1; the rustc book, "Symbol Mangling". */
#include "sim/support/demangle.h"

#include "base/array.h"

#include <string.h>

#define NAME_BYTES      400u
#define DEPTH_MAX       128u
#define STEPS_MAX       4096u /* back references can form a loop */
#define RUST_HASH_BYTES 17u
#define DIGITS          "0123456789"
#define LOWER           "abcdefghijklmnopqrstuvwxyz"

struct reader {
    const char *at; /* empty after a failure */
    bool failed;
    struct text name;
    struct span last; /* the last identifier, after which a constructor is named */
};

static void fail(struct reader *in)
{
    in->at = "";
    in->failed = true;
}

static bool is_among(char letter, const char *letters)
{
    return letter != 0 && strchr(letters, letter) != NULL;
}

static bool take(struct reader *in, const char *start)
{
    const bool found = strncmp(in->at, start, strlen(start)) == 0;

    in->at += found ? strlen(start) : 0;
    return found;
}

static char take_letter(struct reader *in)
{
    if (*in->at == 0) {
        fail(in);
        return 0;
    }
    return *in->at++;
}

static void skip_past(struct reader *in, char end)
{
    while (!in->failed && take_letter(in) != end) {
    }
}

/* A length, perhaps the separator, and so many letters. */
static struct span take_identifier(struct reader *in, const char *separator)
{
    const size_t digits = *in->at == '0' ? 1 : strspn(in->at, DIGITS);
    uint64_t len = 0;
    const bool valid = text_parse_u64(span_make(in->at, digits), &len) == ERR_OK;

    in->at += digits;
    (void)take(in, separator);
    if (!valid || len > strlen(in->at)) {
        fail(in);
        len = 0;
    }
    in->at += len;
    return span_make(in->at - len, (size_t)len);
}

static void put_part(struct reader *in, const char *start)
{
    if (!in->failed) {
        text_format(&in->name, "%s%s", in->name.len == 0 ? "" : "::", start);
    }
}

/* Take a code of a table such as "aa=x bb=y ", and return its value; empty if there is none. */
static struct span take_code(struct reader *in, const char *table)
{
    for (; *table != 0; table += strcspn(table, " ") + 1) {
        const size_t len = strcspn(table, "=");

        if (strncmp(in->at, table, len) == 0) {
            in->at += len;
            return span_make(table + len + 1, strcspn(table + len + 1, " "));
        }
    }
    return span_text("");
}

/* ---- C++, and Rust's legacy symbols, which have the same form ---- */

static void put_identifier(struct reader *in)
{
    const struct span word = take_identifier(in, "");
    struct reader part = {.at = (const char *)word.at};

    in->last = word;
    if (in->failed || (word.len == RUST_HASH_BYTES && word.at[0] == 'h' &&
                       strspn(part.at + 1, DIGITS "abcdef") == RUST_HASH_BYTES - 1)) {
        return;
    }
    if (take(&part, "_GLOBAL__N") || take(&part, "$_")) {
        put_part(in, word.at[0] == '$' ? "{lambda}" : "{anonymous}");
        return;
    }
    put_part(in, "");
    part.at += strncmp(part.at, "_$", 2) == 0 ? 1 : 0;
    while (part.at < in->at) {
        const struct span sign =
            take_code(&part, "..=:: $LT$=< $GT$=> $LP$=( $RP$=) $RF$=& $BP$=* $SP$=@ $C$=, ");
        uint64_t code = 0;

        if (sign.len > 0) {
            text_span(&in->name, sign);
        } else if (in->at - part.at >= 5 && strncmp(part.at, "$u", 2) == 0 && part.at[4] == '$' &&
                   text_parse_hex(span_make(part.at + 2, 2), &code) == ERR_OK && code >= ' ' &&
                   code <= '~') {
            text_char(&in->name, (char)code);
            part.at += 5;
        } else {
            text_char(&in->name, *part.at++);
        }
    }
}

/* Skip one token inside the group that `within` has opened. Returns the letter of a group that it
 * opens, E if it closes one, or 0. */
static char skip_token(struct reader *in, char within)
{
    char letter;

    if (is_among(*in->at, DIGITS)) {
        (void)take_identifier(in, "");
        return 0;
    }
    if (take(in, "L_Z") || take(in, "ZL")) {
        return 'Z';
    }
    if (take(in, "Ul")) {
        return 'U';
    }
    letter = take_letter(in);
    if (is_among(letter, "TA") || (letter == 'S' && !is_among(*in->at, LOWER)) ||
        (letter == 'U' && take(in, "t")) || (letter == 'D' && take(in, "v"))) {
        skip_past(in, '_');
    } else if ((letter == 'X' && !take(in, "ad")) || (letter == 'D' && is_among(*in->at, "tTO"))) {
        fail(in); /* an expression, other than an address */
    } else if (is_among(letter, within == 'N' ? "SDC" LOWER : "SD")) {
        (void)take_letter(in);
    } else if (is_among(letter, within == 'N' ? "EI" : "EINJFXZL")) {
        return letter;
    }
    return 0;
}

/* Skip template arguments or parameters, with the E that ends them. */
static void skip_types(struct reader *in)
{
    char open[DEPTH_MAX] = {'I'};

    for (uint32_t depth = 1; depth > 0 && !in->failed;) {
        const bool scope = take(in, "St"); /* a name follows */
        const char letter = (char)(scope && take(in, "L") ? 0 : skip_token(in, open[depth - 1]));

        if (letter != 0 && letter != 'E') {
            open[depth++] = letter;
            if (depth == DEPTH_MAX) {
                fail(in);
            }
            continue;
        }
        if (letter == 'E' && open[--depth] == 'U') {
            skip_past(in, '_');
        }
        if (depth > 0 && open[depth - 1] == 'L') { /* the value of a literal follows its type */
            skip_past(in, 'E');
            depth--;
        }
    }
}

static void put_operator(struct reader *in)
{
    const struct span sign = take_code(
        in, "cl=() ix=[] aS== eq=== ne=!= lt=< gt=> le=<= ge=>= ss=<=> ls=<< rs=>> pt=-> de=* ad=& "
            "pl=+ mi=- ml=* dv=/ rm=% an=& or=| eo=^ co=~ nt=! ng=- ps=+ pp=++ mm=-- aa=&& oo=|| "
            "pL=+= mI=-= mL=*= dV=/= rM=%= aN=&= oR=|= eO=^= lS=<<= rS=>>= nw=new na=new[] "
            "dl=delete da=delete[] cvb=bool ");

    if (sign.len == 0) {
        fail(in);
        return;
    }
    put_part(in, is_among((char)sign.at[0], LOWER) ? "operator " : "operator");
    text_span(&in->name, sign);
}

static void put_component(struct reader *in)
{
    const struct span known = take_code(in, "Sa=allocator Sb=basic_string Ss=basic_string "
                                            "Si=basic_istream So=basic_ostream Sd=basic_iostream ");

    if (known.len > 0) {
        put_part(in, "std::");
        text_span(&in->name, known);
        in->last = known;
        return;
    }
    if (take(in, "St")) {
        put_part(in, "std");
    }
    in->at += strspn(in->at, "LM");
    if (is_among(*in->at, DIGITS)) {
        put_identifier(in);
    } else if (take(in, "I")) {
        skip_types(in);
    } else if (take(in, "B")) { /* an ABI tag */
        (void)take_identifier(in, "");
    } else if (take(in, "Ul")) {
        put_part(in, "{lambda}");
        skip_types(in);
        skip_past(in, '_');
    } else if (is_among(*in->at, "CD") && is_among(in->at[1], DIGITS)) {
        put_part(in, *in->at == 'D' ? "~" : "");
        text_span(&in->name, in->last);
        in->at += 2;
    } else {
        put_operator(in);
    }
}

/* Each leading Z stands for a function that encloses the name. */
static void put_itanium(struct reader *in)
{
    size_t enclosing = strspn(in->at, "Z");

    in->at += enclosing;
    do {
        const bool nested = take(in, "N");

        in->at += nested ? strspn(in->at, "rVKRO") : 0;
        do {
            put_component(in);
        } while (nested && !in->failed && !take(in, "E"));
        if (enclosing > 0) {
            skip_types(in);
        }
    } while (enclosing-- > 0);
}

/* ---- Rust's v0 symbols ----
 *
 * A stack holds the goals that remain to be read. Capital ones are printed, and others skipped:
 *
 *     P p   a path or a type      N n   a name             l   such items up to an E
 *     s     a disambiguator       c     a constant         R   the return from a back reference */

struct goals {
    const char *start; /* back references count from here */
    struct {
        char kind;
        const char *from;
    } at[DEPTH_MAX];
    uint32_t count;
};

static void push_goals(struct reader *in, struct goals *goals, const char *kinds, bool shown)
{
    if (goals->count + strlen(kinds) > DEPTH_MAX) {
        fail(in);
        return;
    }
    for (size_t i = strlen(kinds); i-- > 0; goals->count++) {
        goals->at[goals->count].kind = (char)(shown ? kinds[i] : kinds[i] | ('a' - 'A'));
        goals->at[goals->count].from = in->at;
    }
}

static void follow_reference(struct reader *in, struct goals *goals)
{
    static const char digits[] = DIGITS LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const size_t limit = (size_t)(in->at - goals->start);
    const size_t bias = *in->at == '_' ? 0 : 1;
    size_t offset = 0;

    while (is_among(*in->at, digits) && offset < limit) {
        offset = offset * (sizeof(digits) - 1) + (size_t)(strchr(digits, *in->at++) - digits);
    }
    if (!take(in, "_") || offset + bias >= limit) {
        fail(in);
        return;
    }
    push_goals(in, goals, "PR", true);
    in->at = goals->start + offset + bias;
}

/* A method is named after its type. Each rule is a tag, and the goals that follow it. */
static void read_path(struct reader *in, struct goals *goals, bool shown)
{
    static const char *const rules[] = {"CN", "NPN", "IPl", "MspP", "XspPp", "YPp", "APc", "SP",
                                        "RP", "QP",  "PP",  "OP",   "Tl",    "Kc",  "Flp", "DPlp"};
    const char tag = take_letter(in);

    if (tag == 'B' && shown) {
        follow_reference(in, goals);
        return;
    }
    if (is_among(tag, "BL") || (is_among(tag, "RQ") && take(in, "L")) ||
        (is_among(tag, "FD") && take(in, "G"))) {
        skip_past(in, '_');
    } else if (tag == 'N') {
        (void)take_letter(in); /* its namespace */
    }
    if (shown && is_among(tag, "TF" LOWER)) {
        put_part(in, "{type}");
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(rules); i++) {
        if (rules[i][0] == tag) {
            push_goals(in, goals, rules[i] + 1, shown);
            return;
        }
    }
    if (!is_among(tag, "BL" LOWER)) {
        fail(in);
    }
}

static void read_name(struct reader *in, bool shown)
{
    const struct span word = take_identifier(in, "_");

    if (shown) {
        put_part(in, word.len == 0 ? "{{closure}}" : "");
        text_span(&in->name, word);
    }
}

static void put_rust(struct reader *in)
{
    struct goals goals = {.start = in->at};

    (void)take(in, "I"); /* the arguments of the function itself need not be read */
    push_goals(in, &goals, "P", true);
    for (uint32_t steps = 0; goals.count > 0 && !in->failed; steps++) {
        const char goal = goals.at[--goals.count].kind;

        if ((is_among(goal, "sNn") && take(in, "s")) || (goal == 'c' && !take(in, "p"))) {
            skip_past(in, '_');
        }
        if (steps == STEPS_MAX) {
            fail(in);
        } else if (goal == 'R') {
            in->at = goals.at[goals.count].from;
        } else if (is_among(goal, "Pp")) {
            read_path(in, &goals, goal == 'P');
        } else if (is_among(goal, "Nn")) {
            read_name(in, goal == 'N');
        } else if (goal == 'l' &&
                   take(in, "p")) { /* a placeholder, or the type of a trait object */
            push_goals(in, &goals, is_among(*in->at, DIGITS) ? "npl" : "l", false);
        } else if (goal == 'l' && !take(in, "E")) {
            push_goals(in, &goals, "pl", false);
        }
    }
}

void demangle_put(struct text *text, const char *symbol)
{
    struct reader in = {.at = symbol, .last = span_text("")};
    char name[NAME_BYTES];

    text_init(&in.name, name, sizeof(name));
    if (take(&in, "_Z")) {
        put_itanium(&in);
    } else if (take(&in, "_R") && is_among(*in.at, "NI")) {
        put_rust(&in);
    }
    text_str(text, in.name.len == 0 ? symbol : name);
    text_str(text, in.name.len > 0 && (in.failed || in.name.cut) ? "..." : "");
}
