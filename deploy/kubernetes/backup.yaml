# A nightly backup of the embedded store. See docs/operate/kubernetes.md.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: shop-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1654
            fsGroup: 1654
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: export
              image: registry.example.com/clusteractors:0.18
              command:
                - sh
                - -c
                - >-
                  exec clusteractors backup export "/backups/$(date +%Y%m%d-%H%M%S).backup"
                  --secret-file /secrets/fleet
                  --manager shop-0.shop-fleet:9292
                  --manager shop-1.shop-fleet:9292
                  --manager shop-2.shop-fleet:9292
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: secrets, mountPath: /secrets, readOnly: true }
          volumes:
            - { name: backups, persistentVolumeClaim: { claimName: shop-backups } }
            - name: secrets
              secret: { secretName: shop-fleet, defaultMode: 0440 }
