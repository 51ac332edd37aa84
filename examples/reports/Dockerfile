FROM python:3.15-slim
RUN pip install --no-cache-dir psycopg2-binary redis
WORKDIR /app
COPY app.py .
