# Runs the fuzzer on a Kubernetes cluster every night, as one Indexed Job whose pods divide that night's seeds among them.
# packaging/fleet/README.md explains how to start it and how to read the results.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: terrarium-fuzz
spec:
  schedule: "0 20 * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 40 # the number of shards; must equal SHARDS below
      parallelism: 40
      backoffLimit: 40 # evicted pods are restarted
      podFailurePolicy: # another attempt would have the same invalid input
        rules:
          - action: FailJob
            onExitCodes: {operator: In, values: [2, 126, 127]}
      ttlSecondsAfterFinished: 172800 # the reports are in the pod logs, so collect them within two days
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          containers:
            - name: fuzz
              image: terrarium:latest # packaging/Dockerfile, with --target simulator
              command: ["sh", "-c"]
              args:
                - |
                  # The job name ends with its scheduled time in minutes, so all pods compute the same day.
                  first=$((${JOB_NAME##*-} / 1440 * 1000000000 + 1))
                  terrarium sim fuzz --profile "$PROFILE" --seeds "$first..$((first + WORLDS - 1))" \
                      --shard "$JOB_COMPLETION_INDEX/$SHARDS" --budget "$BUDGET" --jobs "$JOBS" --json --quiet &
                  # Kubernetes signals only this shell. After SIGTERM, the search prints its summary, so wait for it again.
                  search=$!
                  trap 'kill -TERM $search; wait $search; exit 143' TERM
                  wait $search
                  code=$?
                  # A finding is a result. The pod fails if its input is invalid, or if the program cannot start or is killed.
                  if [ $code = 2 ] || [ $code -ge 126 ]; then exit $code; fi
              env:
                - {name: PROFILE, value: all}
                - {name: BUDGET, value: 8h}
                - {name: SHARDS, value: "40"}
                - {name: WORLDS, value: "1000000000"} # more than can run in one night
                - {name: JOBS, value: "4"} # the number of CPUs of the pod
                - name: JOB_NAME
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['job-name']
              resources:
                requests: {cpu: "4", memory: 2Gi}
                limits: {memory: 4Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
