"""One decision in the style of PBFT, without view changes, for equivocation.sh.

With bug=votes-twice, a replica also votes for a second proposal of the primary.
"""
from terrarium_sim import Checks, Node, Violation, main

REPLICAS, PRIMARY, QUORUM = ['r1', 'r2', 'r3', 'r4'], 'r1', 3
PHASES = ['PROPOSE', 'PREPARE', 'COMMIT']


class Replica(Node):
    def start(self):
        self.accepted, self.committed, self.voters = [], [], {}
        self.decided = None
        if self.name == PRIMARY:
            self.broadcast('PROPOSE', 100)

    def broadcast(self, kind, value):
        for replica in REPLICAS:
            self.send(replica, kind, view=0, value=value)

    def has_quorum(self, kind, value):
        return len(self.voters.get(f'{kind} {value}', {})) >= QUORUM

    def message(self, sender, kind, /, **fields):
        value = fields.get('value')
        if fields.get('view') != 0 or not isinstance(value, int):
            return
        self.voters.setdefault(f'{kind} {value}', {})[sender] = True
        may_vote = not self.accepted or (self.options['bug'] == 'votes-twice' and value not in self.accepted)
        if kind == 'PROPOSE' and sender == PRIMARY and may_vote:
            self.accepted.append(value)
            self.broadcast('PREPARE', value)
        if value in self.accepted and value not in self.committed and self.has_quorum('PREPARE', value):
            self.committed.append(value)
            self.broadcast('COMMIT', value)
        if self.decided is None and value in self.committed and self.has_quorum('COMMIT', value):
            self.decided = value
            self.say('decided', value=value)


class Agreement(Checks):
    first = None

    def saw(self, trace, process, now, /, **numbers):
        if trace == 'decided' and self.first is None:
            self.first = numbers['value']
        elif trace == 'decided' and numbers['value'] != self.first:
            raise Violation('agreement', f'{process} decides {numbers["value"]} after {self.first}')


main(Replica, Agreement, guest='phases', summary='One decision in three phases', processes='r',
     options=[{'name': 'bug', 'kind': 'choice', 'words': 'none|votes-twice', 'standard': 'none', 'planted': True}],
     messages={phase: ['view', 'value'] for phase in PHASES}, traces={'decided': ['value']},
     checks={'agreement': 'honest replicas decide the same value'},
     byzantine={'tolerates': 'third', 'round': 'view',
                'parts': {phase: {'view': 'counter', 'value': 'value'} for phase in PHASES}},
     worlds=['cluster phases nodes=4', 'except crash power event', 'run [500ms..2s]', 'within 1s expect honest are up'])
