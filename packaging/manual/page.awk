# Converts a help text on standard input to a man page (man(7)) on standard output. The variables are name, version, date and kind:
#   program   the input is the list of commands
#   command   the input is the help of one command
#   script    the input is the comment at the top of a script, which begins with "NAME - "; the variable `printed` names a
#             file with the script's --help output

BEGIN {
    see["zkServer.sh"] = "terrarium-server"
    see["zkCli.sh"] = "terrarium-cli"
    see["zkTxnLogToolkit.sh"] = "terrarium-log"
    see["zkSnapShotToolkit.sh"] = "terrarium-snapshot"
    see["zkSnapshotComparer.sh"] = "terrarium-snapshot"
    see["zkSnapshotRecursiveSummaryToolkit.sh"] = "terrarium-snapshot"
    part = kind == "command" ? "usage" : "text"
}

# --- words as roff ---

function plain(text) { # literal text that the user can type
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    gsub(/'/, "\\(aq", text)
    gsub(/`/, "\\(ga", text)
    gsub(/\^/, "\\(ha", text)
    gsub(/~/, "\\(ti", text)
    return text ~ /^[.]/ ? "\\&" text : text
}
function words(text,   n, i, pieces, result) { # a sentence; text in `...` is bold
    n = split(text, pieces, "`")
    for (i = 1; i <= n; i++) {
        if (i % 2 == 0 && i < n) {
            result = result "\\fB" plain(pieces[i]) "\\fP"
            continue
        }
        gsub(/\\/, "\\e", pieces[i])
        gsub(/--/, "\\-\\-", pieces[i])
        pieces[i] = " " pieces[i]
        gsub(/ -/, " \\-", pieces[i])
        result = result (i > 1 && i % 2 == 0 ? "\\(ga" : "") substr(pieces[i], 2)
    }
    return result ~ /^[.']/ ? "\\&" result : result
}
function usage_words(text,   result, word) { # names and options bold, placeholders in italics
    while (match(text, /--?[A-Za-z][A-Za-z-]*|[A-Za-z][A-Za-z.]*/)) {
        word = substr(text, RSTART, RLENGTH)
        result = result plain(substr(text, 1, RSTART - 1)) (word ~ /^[A-Z]+$/ ? "\\fI" : "\\fB") plain(word) "\\fP"
        text = substr(text, RSTART + RLENGTH)
    }
    return result plain(text)
}

# The line that apropos shows: the first sentence, shortened at a comma if it is long.
function title(text) {
    gsub(/ \([^)]*\)/, "", text)
    gsub(/`/, "", text)
    sub(/[:;.]( .*)?$/, "", text)
    if (match(text, /[:;.] /)) {
        text = substr(text, 1, RSTART - 1)
    }
    while (length(text) > 60 && match(text, /, [^,]*$/)) {
        text = substr(text, 1, RSTART - 1)
    }
    return text ~ /^[A-Z][a-z ]/ ? tolower(substr(text, 1, 1)) substr(text, 2) : text
}

# --- the parts of a page ---

function paragraph(text,   at) { # the text from "Exit code" on goes into EXIT STATUS
    if (kind == "command" && (at = index(text, "Exit code"))) {
        exit_text = substr(text, at)
        text = substr(text, 1, at - 1)
    }
    if (text !~ /^ *$/) {
        body = body ".PP\n" words(text) "\n"
    }
}
function flush() {
    if (collected != "") {
        first = first == "" ? collected : first
        paragraph(collected)
    }
    collected = ""
}
function collect(line) { collected = collected (collected == "" ? "" : " ") line }
function example(line) { examples = examples plain(line) "\n" }
function option(line,   left) { # "  -j, --jobs N     what it does"
    sub(/^ +/, "", line)
    left = line
    if (match(line, /  +/)) {
        left = substr(line, 1, RSTART - 1)
        line = substr(line, RSTART + RLENGTH)
    } else {
        line = ""
    }
    items = items (items == "" ? "" : "\n") ".TP\n" (kind == "program" ? page_of(left) : usage_words(left)) "\n" words(line)
}
function page_of(command) {
    gsub(/ /, "-", command)
    return ".BR " plain("terrarium-" command) " (1)"
}

{ sub(/\r$/, "") }
/^examples?: / { flush(); part = "examples"; sub(/^examples?: /, ""); example($0); next }
/^more: / { flush(); part = "more"; more = substr($0, 7); next }
/^options( for .*)?:$/ { flush(); part = "options"; next }
/^$/ { flush(); if (part != "options") part = "text"; next }
part == "examples" { sub(/^ +/, ""); example($0); next }
part == "usage" { sub(/^usage: /, ""); sub(/^ +/, ""); usage = usage (usage == "" ? "" : "\n.br\n") usage_words($0); next }
kind == "program" && (/^usage: / || /^[A-Z][A-Za-z ]*:$/) { next }
kind != "script" && /^  (-|[a-z])/ { flush(); part = "options"; option($0); next }
part == "options" && (/^  / || kind == "command") { sub(/^ +/, ""); items = items " " words($0); next }
kind == "script" && /^  / { next } # --help says the same
{ collect($0) }

# --- the page ---

function print_filled(line,   n, i, column, pieces) {
    n = split(line, pieces, " ")
    for (i = 1; i <= n; i++) {
        if (column > 0 && column + length(pieces[i]) > 76) {
            printf "\n%s", (pieces[i] ~ /^[.\047]/ ? "\\&" : "")
            column = 0
        }
        printf "%s%s", (column ? " " : ""), pieces[i]
        column += length(pieces[i]) + 1
    }
    print ""
}
function section(heading, text,   n, i, lines, typed) {
    if (text == "") {
        return
    }
    sub(/^\.PP\n/, "", text)
    sub(/\n$/, "", text)
    print ".SH " heading
    n = split(text, lines, "\n")
    for (i = 1; i <= n; i++) {
        typed = lines[i] == ".nf" ? 1 : lines[i] == ".fi" ? 0 : typed
        if (typed || lines[i] ~ /^\./) {
            print lines[i]
        } else {
            print_filled(lines[i])
        }
    }
}
function start(what) {
    printf ".\\\" Generated from the help text. Do not edit.\n"
    printf ".TH %s 1 %s \"Terrarium %s\" \"Terrarium\"\n", plain(toupper(name)), date, version
    section("NAME", plain(name) " \\- " words(what))
}

END {
    flush()
    if (kind == "program") {
        start("ZooKeeper-compatible server with a deterministic simulator")
        section("SYNOPSIS", "\\fBterrarium\\fP \\fICOMMAND\\fP ...")
        section("DESCRIPTION", "Terrarium is a drop-in replacement for Apache ZooKeeper, with the same protocols and file formats. " \
            "This program contains the server, its client and administration tools, and a deterministic simulator. The simulator " \
            "runs the same server code on a simulated network, clock and disk, and injects faults. One simulated run is called a world.")
        section("COMMANDS", items)
        section("EXIT STATUS", "Most commands use these exit codes. The page of each command lists any differences.\n" \
            ".TP\n0\nThe command succeeded, and all checks and expectations hold.\n.TP\n1\nA check or an expectation was violated.\n" \
            ".TP\n2\nThe usage or the input is invalid.\n.TP\n3\nThe run made no progress: an awaited event never happened.\n" \
            ".TP\n4\nThe run was not deterministic.\n.TP\n5\nNothing failed, but a check is undecided.\n" \
            ".TP\n70\nAn internal error occurred, which is a bug in the program.")
    } else if (kind == "command") {
        start(title(first))
        section("SYNOPSIS", usage)
        section("DESCRIPTION", body)
        section("OPTIONS", items)
        section("EXIT STATUS", words(exit_text))
    } else {
        while ((getline < printed) > 0) {
            gsub(/\t/, "    ")
            usage = usage plain($0) "\n"
        }
        start(title(substr(first, index(first, " - ") + 3)))
        section("SYNOPSIS", usage == "" ? "" : ".nf\n" usage ".fi")
        first = substr(first, index(first, " - ") + 3)
        sub(/^\.PP\n[^\n]*\n/, "", body)
        section("DESCRIPTION", words(toupper(substr(first, 1, 1)) substr(first, 2)) "\n" body)
    }
    if (examples != "") {
        section("EXAMPLES", ".nf\n" examples ".fi")
    }
    section("SEE ALSO", (kind == "program" ? ".BR zkServer.sh (1),\n.BR zkCli.sh (1)" : \
        (name in see ? ".BR " plain(see[name]) " (1),\n" : "") ".BR terrarium (1)") \
        "\n.PP\n" (more == "" ? "docs/README.md" : words(more)) " in share/doc/terrarium, under the installation prefix.")
}
