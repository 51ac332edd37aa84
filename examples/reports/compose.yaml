# The application of docs/your-system/containers.md.
name: reports
x-app: &app
  build: .
  restart: unless-stopped
  environment:
    DATABASE_URL: postgresql://postgres:${DB_PASSWORD:?}@db/postgres?connect_timeout=3&tcp_user_timeout=5000&keepalives_idle=5&keepalives_interval=1
    QUEUE_URL: redis://queue?socket_timeout=5&socket_connect_timeout=3
  depends_on:
    db: {condition: service_healthy}
    queue: {condition: service_started}
services:
  web:
    <<: *app
    command: python3 app.py web
    ports: ["8000:8000"]
  worker:
    <<: *app
    command: python3 app.py worker
  db:
    image: postgres:15
    restart: unless-stopped
    shm_size: 128m
    environment: {POSTGRES_PASSWORD: "${DB_PASSWORD:?}"}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 2s
  queue:
    image: redis:7
    restart: unless-stopped
volumes:
  data:
