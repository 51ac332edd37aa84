#!/bin/bash
# The command of the chart's pods. REPLICAS and PREVIOUS_REPLICAS are its values, and POD_INDEX counts from 0.
set -eu

# A volume outlives its release. In an ensemble of another size, a quorum could lack writes that were acknowledged.
record=$ZOO_DATA_DIR/replicas
recorded=$(cat "$record" 2>/dev/null || true)
if [ "$recorded" != "$REPLICAS" ]; then
    if [ -n "$recorded" ] && [ "$recorded" != "$PREVIOUS_REPLICAS" ]; then
        echo "this volume belongs to an ensemble of $recorded servers, not $REPLICAS. Install the chart with" \
            "replicas=$recorded, and see docs/operate/containers.md to change that" >&2
        exit 2
    fi
    echo "$REPLICAS" >"$record.new"
    sync "$record.new"
    mv "$record.new" "$record"
fi

export ZOO_MY_ID=$((POD_INDEX + 1))
exec /docker-entrypoint.sh zkServer.sh start-foreground
