"""What tells the bugs of the track record apart. A symptom is a function of a failed run's findings and its log."""
import re
from collections import defaultdict

DIVERGED = 'there are two values'


def reported(finding, *steps):
    """The findings match a pattern, and the log has these patterns in this order."""
    def symptom(findings, log):
        for step in steps:
            found = re.search(step, log)
            if found is None:
                return False
            log = log[found.end():]
        return re.search(finding, findings) is not None
    return symptom


def unless(symptom, other):
    return lambda *run: symptom(*run) and not other(*run)


def histories(log):
    """For each member of etcd, the last changes that it has reported for each revision."""
    members = defaultdict(dict)
    for revision, changes, member in re.findall(r'revision=(\d+) changes=(\S+) \w+ at (n\d)', log):
        members[member][int(revision)] = changes
    return list(members.values())


def skipped(log):
    """The changes that a member lacks at the first revision in which it differs from another, if it has the next."""
    members = histories(log)
    for complete in members:
        for other in members:
            first = min((key for key in complete if other.get(key, complete[key]) != complete[key]), default=None)
            if first and other[first] == complete.get(first + 1) and complete[first] not in other.values():
                yield complete[first]


def skips_write(findings, log):
    return DIVERGED in findings and any(changes.count('(') == 1 for changes in skipped(log))


def skips_transaction(findings, log):
    return DIVERGED in findings and any(changes.count('(') > 1 for changes in skipped(log))


def reuses_revision(findings, log):
    return DIVERGED in findings and len(histories(log)) == 1


def repeats_write(findings, log):
    """Each put has a value of its own."""
    puts = [[changes for changes in member.values() if 'put' in changes] for member in histories(log)]
    return DIVERGED in findings and any(len(set(changes)) < len(changes) for changes in puts)
