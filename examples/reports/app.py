"""A web service that accepts requests for reports, and a worker that completes them. It has a deliberate bug."""
import os
import sys
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2
import redis

queue = redis.from_url(os.environ['QUEUE_URL'], decode_responses=True)
OUTAGES = (psycopg2.Error, redis.RedisError)


def sql(statement: str, *values: str | bytes) -> list[Any]:
    with closing(psycopg2.connect(os.environ['DATABASE_URL'])) as database, database, database.cursor() as cursor:
        cursor.execute(statement, values)
        return list(cursor) if cursor.description else []


class Handler(BaseHTTPRequestHandler):
    def reply(self, status: int, body: str = '') -> None:
        self.send_response(status)
        self.send_header('Content-Length', str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_PUT(self) -> None:
        """PUT /reports/ID requests a report."""
        report = self.path.rpartition('/')[2]
        try:
            sql("insert into reports values (%s, 'pending') on conflict do nothing", report)
            queue.rpush('jobs', report)
            self.reply(202)
        except OUTAGES as error:
            self.reply(503, str(error))

    def do_GET(self) -> None:
        """GET /reports has a line for each report, with its id and its state."""
        try:
            self.reply(200, ''.join(f'{report} {state}\n' for report, state in sql('select * from reports')))
        except OUTAGES as error:
            self.reply(503, str(error))


def work() -> None:
    job = queue.blpop(['jobs'], timeout=2)
    reports = [job[1]] if job else []
    for report in reports:
        sql("update reports set state = 'done' where id = %s", report)


if sys.argv[1] == 'web':
    sql('create table if not exists reports (id text primary key, state text)')
    ThreadingHTTPServer(('', 8000), Handler).serve_forever()
while True:
    try:
        work()
    except OUTAGES as error:
        print('worker:', error, flush=True)
        time.sleep(1)
