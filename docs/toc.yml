# The navigation of the site. README.md lists the same pages for readers of the repository.
- name: Contents
  href: README.md
- name: Manual
  items:
    - name: Overview
      href: start/overview.md
    - name: The node console
      items:
        - name: Duties of a fleet
          href: start/duties.md
        - name: CshBBrain 的集群职责
          href: start/duties.zh.md
        - name: Run the node console on three machines
          href: start/console.md
        - name: 在三台机器上运行节点控制台
          href: start/console.zh.md
        - name: Install the program
          href: operate/service.md
        - name: Containers
          href: ../docker/README.md
        - name: Configure
          href: operate/configure.md
        - name: Handlers
          href: develop/handlers.md
        - name: Clients of a handler
          href: develop/handler-clients.md
        - name: Groups
          href: develop/groups.md
        - name: Local stores
          href: develop/data.md
        - name: Authentication
          href: develop/authentication.md
        - name: The Helm chart
          href: ../deploy/helm/clusteractors/README.md
    - name: Web applications
      items:
        - name: Tutorial
          href: start/tutorial.md
        - name: ASP.NET Core
          href: develop/aspnet-core.md
        - name: Packages and samples
          href: develop/packages.md
        - name: Hubs
          href: develop/hubs.md
        - name: Hub clients
          href: develop/clients.md
        - name: Blazor and React
          href: develop/blazor-and-react.md
        - name: Storing data
          href: develop/fleet-store.md
        - name: Push from a backend
          href: develop/push.md
        - name: Run, debug and test
          href: develop/testing.md
        - name: Akka.NET
          href: develop/akka.md
        - name: Coming from Orleans
          href: start/from-orleans.md
        - name: Coming from Hangfire
          href: start/from-hangfire.md
    - name: Rooms
      items:
        - name: Rooms
          href: develop/rooms.md
        - name: Call rooms from a page
          href: develop/room-hub.md
        - name: Designing rooms
          href: develop/designing-rooms.md
        - name: Calls that take effect once
          href: develop/keys.md
        - name: Callers and access
          href: develop/access.md
        - name: Views and live updates
          href: develop/views.md
        - name: Tables
          href: develop/tables.md
        - name: History
          href: develop/history.md
        - name: Alarms, timers and one-way calls
          href: develop/alarms.md
        - name: Jobs and schedules
          href: develop/jobs.md
        - name: Projections
          href: develop/projections.md
        - name: State and releases
          href: develop/room-state.md
    - name: Deploy a web application
      items:
        - name: Three machines
          href: operate/three-machines.md
        - name: PostgreSQL
          href: operate/postgresql.md
        - name: Kubernetes
          href: operate/kubernetes.md
        - name: Leaving ClusterActors
          href: operate/leaving.md
    - name: Operations
      items:
        - name: Go to production
          href: operate/production.md
        - name: Secure
          href: operate/secure.md
        - name: Proxies and TLS
          href: operate/proxies.md
        - name: Monitor
          href: operate/monitor.md
        - name: Operate rooms
          href: operate/rooms.md
        - name: Operate jobs and schedules
          href: operate/jobs.md
        - name: Scale and drain
          href: operate/scale.md
        - name: Leadership
          href: operate/leadership.md
        - name: Back up and restore
          href: operate/backup.md
        - name: Recover
          href: operate/recover.md
        - name: Upgrade
          href: operate/upgrade.md
        - name: Changelog
          href: ../CHANGELOG.md
    - name: Reference
      items:
        - name: Errors and troubleshooting
          href: reference/errors.md
        - name: Settings
          href: reference/settings.md
        - name: Command line
          href: reference/command-line.md
        - name: HTTP API
          href: reference/http-api.md
        - name: Metrics
          href: reference/metrics.md
        - name: Limits
          href: reference/limits.md
        - name: Known limitations
          href: reference/known-limitations.md
        - name: Benchmarks
          href: reference/benchmarks.md
        - name: Compatibility
          href: reference/compatibility.md
        - name: Security
          href: ../SECURITY.md
        - name: Glossary
          href: concepts/glossary.md
        - name: Wire protocol
          href: ../src/ClusterActors.Protocol/PROTOCOL.md
- name: Design
  items:
    - name: Architecture
      href: concepts/architecture.md
    - name: Actors and supervision
      href: concepts/actors.md
    - name: Replication
      href: concepts/replication.md
    - name: The lifecycle of a room
      href: concepts/room-lifecycle.md
    - name: Failures and guarantees
      href: concepts/failures.md
    - name: Internals
      href: contribute/internals.md
    - name: Source map
      href: contribute/source-map.md
    - name: Stored formats
      href: contribute/formats.md
    - name: Performance of the parts
      href: contribute/performance.md
    - name: Contributing
      href: ../CONTRIBUTING.md
    - name: Make a release
      href: contribute/release.md
- name: News
  href: news.md
