"""A narrow link between two servers."""
import contextlib
import socket
import threading
import time

now = time.monotonic


class Link:
    """Relays connections to a quorum port at `rate` bytes per second, and counts those that the leader has answered."""

    def __init__(self, target: int, rate: float) -> None:
        self.target, self.rate, self.answered = target, rate, 0
        self.listener = self.narrow_socket()
        self.listener.bind(('127.0.0.1', 0))
        self.listener.listen()
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    @staticmethod
    def narrow_socket() -> socket.socket:
        end = socket.socket()
        end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return end

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, near: socket.socket) -> None:
        with near, self.narrow_socket() as far, contextlib.suppress(OSError):
            far.connect(('127.0.0.1', self.target))
            threading.Thread(target=self.pump, args=(near, far), daemon=True).start()
            self.answered += len(far.recv(1, socket.MSG_PEEK))
            self.pump(far, near)

    def pump(self, source: socket.socket, sink: socket.socket) -> None:
        due_at = now()
        with contextlib.suppress(OSError):
            # At a high rate, small pieces would cost CPU time that the servers need.
            while data := source.recv(max(32768, int(self.rate) // 500)):
                sink.sendall(data)
                due_at = max(due_at, now() - 0.1) + len(data) / self.rate
                time.sleep(max(0, due_at - now()))
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
