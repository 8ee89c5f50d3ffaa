# The navigation of the site. README.md lists the same pages for readers of the repository.
- name: Contents
  href: README.md
- name: Start
  items:
    - name: Overview
      href: start/overview.md
    - name: Tutorial
      href: start/tutorial.md
    - name: Coming from Orleans
      href: start/from-orleans.md
    - name: Coming from Hangfire
      href: start/from-hangfire.md
    - name: News
      href: news.md
- name: Web applications
  items:
    - name: ASP.NET Core
      href: develop/aspnet-core.md
    - name: Hubs
      href: develop/hubs.md
    - name: Clients
      href: develop/clients.md
    - name: Blazor and React
      href: develop/blazor-and-react.md
    - name: Storing data
      href: develop/fleet-store.md
    - name: Health, keys, cache and telemetry
      href: develop/platform.md
    - name: Push from a backend
      href: develop/push.md
    - name: Run, debug and test
      href: develop/testing.md
    - name: Packages and samples
      href: develop/packages.md
- name: Rooms
  items:
    - name: Rooms
      href: develop/rooms.md
    - name: Designing rooms
      href: develop/designing-rooms.md
    - name: Choose how to deliver updates
      href: develop/live-updates.md
    - name: Live views
      href: develop/views.md
    - name: History
      href: develop/history.md
    - name: Callers and access
      href: develop/access.md
    - name: Jobs
      href: develop/jobs.md
    - name: Schedules
      href: develop/schedules.md
    - name: Calls that take effect once
      href: develop/keys.md
    - name: Projections
      href: develop/projections.md
    - name: Subscribers
      href: develop/subscribers.md
    - name: Alarms, timers and one-way calls
      href: develop/alarms.md
    - name: State and releases
      href: develop/room-state.md
- name: Without Kestrel
  items:
    - name: Hubs on the own transport
      href: develop/own-transport.md
    - name: Handlers
      href: develop/handlers.md
    - name: Hosting
      href: develop/hosting.md
    - name: Groups
      href: develop/groups.md
    - name: Authentication
      href: develop/authentication.md
    - name: Local stores
      href: develop/data.md
- name: Deploy
  items:
    - name: Three machines
      href: operate/three-machines.md
    - name: PostgreSQL
      href: operate/postgresql.md
    - name: Kubernetes
      href: operate/kubernetes.md
    - name: Zones and regions
      href: operate/zones.md
    - name: Proxies and TLS
      href: operate/proxies.md
    - name: Install the program
      href: operate/service.md
    - name: The Helm chart
      href: operate/helm.md
    - name: Configure
      href: operate/configure.md
    - name: Secure
      href: operate/secure.md
- name: Operate
  items:
    - name: Monitor
      href: operate/monitor.md
    - name: Dashboard
      href: operate/dashboard.md
    - name: Rooms
      href: operate/rooms.md
    - name: Jobs and schedules
      href: operate/jobs.md
    - name: Scale and drain
      href: operate/scale.md
    - name: Leadership
      href: operate/leadership.md
    - name: Upgrade
      href: operate/upgrade.md
    - name: Upgrade from 0.9 or older
      href: operate/upgrade-older.md
    - name: Back up
      href: operate/backup.md
    - name: Recover
      href: operate/recover.md
    - name: Leaving ClusterActors
      href: operate/leaving.md
- name: Concepts
  items:
    - name: Architecture
      href: concepts/architecture.md
    - name: Actors and supervision
      href: concepts/actors.md
    - name: The lifecycle of a room
      href: concepts/room-lifecycle.md
    - name: Failures and guarantees
      href: concepts/failures.md
    - name: Replication
      href: concepts/replication.md
    - name: Glossary
      href: concepts/glossary.md
    - name: CshBBrain
      href: start/duties.md
    - name: CshBBrain（中文）
      href: start/duties.zh.md
- name: Reference
  items:
    - name: Settings
      href: reference/settings.md
    - name: Command line
      href: reference/command-line.md
    - name: HTTP API
      href: reference/http-api.md
    - name: Errors and troubleshooting
      href: reference/errors.md
    - name: Compatibility
      href: reference/compatibility.md
    - name: Limits
      href: reference/limits.md
    - name: Metrics
      href: reference/metrics.md
    - name: Alerts
      href: reference/alerts.md
    - name: Benchmarks
      href: reference/benchmarks.md
    - name: Wire protocol
      href: ../src/ClusterActors.Protocol/PROTOCOL.md
- name: Contribute
  items:
    - name: Contributing
      href: ../CONTRIBUTING.md
    - name: Source map
      href: contribute/source-map.md
    - name: Internals
      href: contribute/internals.md
    - name: The seam with the host
      href: contribute/host-seam.md
    - name: Leadership rules
      href: contribute/leadership-rules.md
    - name: Replication rules
      href: contribute/replication-rules.md
    - name: Room rules
      href: contribute/room-rules.md
    - name: PostgreSQL rules
      href: contribute/postgresql-rules.md
    - name: Tests
      href: contribute/guarantee-tests.md
    - name: The simulation of rooms
      href: contribute/room-simulation.md
    - name: Running the benchmarks
      href: contribute/benchmarking.md
    - name: Performance of the parts
      href: contribute/performance.md
