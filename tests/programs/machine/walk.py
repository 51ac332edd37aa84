"""Prints all files of /proc and /sys as JSON, after checking that every call agrees about each path of paths.txt."""
import json
import os
import socket
import stat


def succeeds(call, *arguments):
    try:
        call(*arguments)
    except FileNotFoundError:
        return False
    except OSError:
        pass
    return True


def agree(path):
    folder, name = os.path.split(path)
    answers = {'open': succeeds(lambda: os.close(os.open(path, os.O_RDONLY))), 'stat': succeeds(os.stat, path),
               'lstat': succeeds(os.lstat, path), 'readlink': succeeds(os.readlink, path),
               'access': os.access(path, os.R_OK), 'chdir': succeeds(os.chdir, path),
               'statfs': succeeds(os.statvfs, path), 'list': os.path.isdir(folder) and name in os.listdir(folder)}
    assert len(set(answers.values())) == 1, (path, answers)


def walk(folder):
    for entry in list(os.scandir(folder)):
        if entry.name.isdigit() and not os.path.lexists(entry.path):  # the descriptor of the listing
            continue
        agree(entry.path)
        status = os.lstat(entry.path)
        assert (entry.inode(), entry.is_symlink()) == (status.st_ino, stat.S_ISLNK(status.st_mode)), entry.path
        if entry.is_symlink():
            yield entry.path, 'link ' + os.readlink(entry.path)
        elif entry.is_dir():
            yield from walk(entry.path)
        else:
            with open(entry.path) as file:
                assert os.fstat(file.fileno()) == status, entry.path
                yield entry.path, file.read()


sockets = socket.create_server(('', 0)), socket.socket(type=socket.SOCK_DGRAM), socket.socketpair()
sockets[1].bind(('', 0))
for known in open('paths.txt').read().split():
    agree(known)
print(json.dumps({**dict(walk('/proc')), **dict(walk('/sys'))}))
