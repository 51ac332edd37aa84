# Rewrite this file for your application. helper_http.sh has the functions `request` and `answers`.
# shellcheck shell=bash disable=SC2034

# The tests begin when this page answers. Choose one that uses the database.
PAGE=@PAGE@

# Runs again and again during the faults, when it may fail. After the faults it must succeed once more.
# Change something, and record what the application has accepted, as in:
#     local id=$SRANDOM
#     request PUT "/orders/$id" && echo "$id" >>accepted
send() {
    answers
}

# Runs last, and must succeed within a minute. Check that all that was accepted is kept and finished, as in:
#     local id
#     for id in $(<accepted); do request GET "/orders/$id" >/dev/null || return; done
check() {
    answers
}
