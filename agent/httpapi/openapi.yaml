openapi: 3.1.0
info:
  title: yacron2
  summary: The HTTP API of one yacron2 agent.
  description: >
    Instants are RFC 3339 text with the offset +00:00, with microseconds unless they are
    zero. Durations are numbers of seconds. JSON is plain ASCII: other characters are
    written as \uXXXX.

    The answer to an authorized request has the agent's version in the header Yacron2-Version.

    Every GET route answers HEAD too. An unknown path is 404, another method 405 with an
    Allow header. Errors are text, or JSON of the form {"error": "..."} where
    application/json is accepted by name.

    Where tokens are configured, everything but /health, /ready and the files of the
    dashboard needs one of them as bearer token, unless /metrics is made public. A token of the scope read may use GET
    and HEAD only. A token with jobs sees only the jobs that match: others are left out or answer 404.
    Clients that send too many invalid tokens get 429.

    Without tokens, a TCP listener answers only root and the agent's account, on a loopback address and without a proxy.
    Other clients get 401 in JSON with the code local_only, unless web.anonymousScopes admits them or the path is public.

    With web.proxy, a request whose bearer token is the proxy's secret has the rights of the groups in its headers.
    Without a user or a listed group, it gets 403 on every route that needs a token.

    Routes of the scope admin need such a token even if no tokens are configured. On a unix socket, root and the
    agent's account need none for them.

    A confined worker lists only the jobs that it may run. It answers requests about other jobs, other nodes or the
    whole cluster with 409 and the code ask_voter.

    Requests that change something are rejected with 403 if a browser marks them as cross-origin.

    Without tokens, the Host header of an http:// request must be an address, one of the agent's
    own names, or a name in web.hosts. Other names get 421, except on public paths.
  version: "1"
  license: {name: MIT, identifier: MIT}
security:
  - token: []
  - {}
tags:
  - {name: agent, description: This process and its configuration}
  - {name: jobs, description: The jobs of this node}
  - {name: cluster, description: The other nodes as this one sees them}

paths:
  /:
    get:
      operationId: getPage
      tags: [agent]
      summary: The dashboard.
      description: >
        A static page that loads its data from this API. 404 if the
        dashboard is off.
      security: []
      responses:
        "200": {description: The page., content: {text/html: {schema: {type: string}}}}
        "304": {description: Not modified.}
        "404": {$ref: "#/components/responses/NotFound"}

  /ui/{file}:
    parameters:
      - {name: file, in: path, required: true, description: The name of the file., schema: {type: string}}
    get:
      operationId: getPageFile
      tags: [agent]
      summary: A file of the dashboard.
      description: Existing files need no token.
      security: []
      responses:
        "200":
          description: The file.
          content:
            text/html: {schema: {type: string}}
            text/javascript: {schema: {type: string}}
            text/css: {schema: {type: string}}
            image/svg+xml: {schema: {type: string}}
        "304": {description: Not modified.}
        "404": {$ref: "#/components/responses/NotFound"}

  /version:
    get:
      operationId: getVersion
      tags: [agent]
      summary: The version of this agent.
      responses:
        "200": {description: The version., content: {text/plain: {schema: {type: string, minLength: 1}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /health:
    get:
      operationId: getHealth
      tags: [agent]
      summary: Whether the scheduler answers.
      description: For liveness probes. An agent whose scheduler hangs does not answer.
      security: []
      responses:
        "200": {$ref: "#/components/responses/Healthy"}

  /ready:
    get:
      operationId: getReady
      tags: [agent]
      summary: Whether the agent is ready.
      description: >
        For readiness probes. The configuration is loaded and the scheduler answers. A lost quorum does not cause 503.
      security: []
      parameters:
        - name: store
          in: query
          description: Also require that the agent has written to its lease store at least once. Has no effect without a lease backend.
          schema: {type: boolean, default: false}
      responses:
        "200": {$ref: "#/components/responses/Healthy"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "503":
          description: The agent is stopping, or store is true and the agent has not reached the store yet.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: "#/components/schemas/Health"}}

  /token:
    get:
      operationId: getToken
      tags: [agent]
      summary: What the token of this request allows.
      responses:
        "200":
          description: Its name, if it has one, and its scope. An API without tokens answers with operate.
          content:
            application/json:
              schema:
                title: Access
                type: object
                required: [scope]
                additionalProperties: false
                properties:
                  name: {type: string}
                  scope: {enum: [read, run, approve, operate, admin]}
                  limited: {type: boolean, description: The token is limited to some jobs.}
                  jobs: {type: array, items: {type: string}, description: The patterns of the jobs for which a limited token has its scope.}
                  proxy: {type: boolean, description: "A proxy has signed in the user with this name, and scope is the highest of the groups."}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /job-set-id:
    get:
      operationId: getJobSetID
      tags: [agent]
      summary: The fingerprint of the configured jobs.
      description: Nodes of a cluster must have the same fingerprint.
      responses:
        "200":
          description: The fingerprint; JSON only if application/json is accepted by name.
          content:
            text/plain: {schema: {$ref: "#/components/schemas/Fingerprint"}}
            application/json: {schema: {$ref: "#/components/schemas/JobSetID"}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /problems:
    get:
      operationId: getProblems
      tags: [agent]
      summary: What is wrong with any job or node, or with the cluster.
      parameters:
        - {name: kind, in: query, description: "Only these kinds, separated by commas.", schema: {type: string}}
      responses:
        "200": {description: The problems., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/OpenProblem"}}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /overview:
    get:
      operationId: getOverview
      tags: [agent]
      summary: The number of jobs on all nodes, and the jobs that need attention.
      responses:
        "200": {description: The overview., content: {application/json: {schema: {$ref: "#/components/schemas/Overview"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /removed-runs:
    get:
      operationId: listRemovedRuns
      tags: [agent]
      summary: The runs in progress on all nodes whose jobs have been removed or renamed.
      responses:
        "200": {description: The runs., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/RemovedRun"}}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /node:
    get:
      operationId: getNode
      tags: [agent]
      summary: The certificates and the disk of this agent.
      responses:
        "200": {description: The state., content: {application/json: {schema: {$ref: "#/components/schemas/Node"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /config/status:
    get:
      operationId: getConfigStatus
      tags: [agent]
      summary: The result of the last configuration load.
      parameters: [{$ref: "#/components/parameters/Scope"}]
      responses:
        "200": {description: The outcome., content: {application/json: {schema: {$ref: "#/components/schemas/ConfigStatus"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /config/jobs:
    get:
      operationId: getDefinitions
      tags: [agent]
      summary: The keys of the jobs, with which `yacron2 plan` compares files.
      responses:
        "200":
          description: The jobs of the applied version or, without an `apply` section, all but those of the machine's crontabs.
          content:
            application/json:
              schema:
                type: object
                required: [node, now, salt, jobs]
                additionalProperties: false
                properties:
                  node: {type: string}
                  now: {$ref: "#/components/schemas/Instant"}
                  timezone: {type: string, description: The node's own time zone.}
                  salt: {type: string, description: The key of the sums in this response.}
                  apply: {type: boolean, description: The agent has an `apply` section.}
                  members:
                    type: array
                    description: The nodes that could run a job. Absent unless the tags of all are known.
                    items:
                      type: object
                      required: [name]
                      additionalProperties: false
                      properties:
                        name: {type: string}
                        tags: {type: array, items: {type: string}}
                        worker: {type: boolean}
                        confined: {type: boolean}
                  older_members: {type: array, description: The members that had the previous release when they were last heard., items: {type: string}}
                  host_jobs: {type: array, description: The jobs of the host beside the applied ones., items: {type: string}}
                  project: {type: string, description: The `project` of the applied version.}
                  alerts:
                    type: object
                    description: The sections `onProblem` and `heartbeat`, and the jobs that routes can select.
                    additionalProperties: false
                    properties:
                      sections:
                        type: array
                        description: An applied section follows the host's own section with the same key, and takes precedence.
                        items:
                          type: object
                          required: [key, values]
                          additionalProperties: false
                          properties:
                            key: {type: string, description: "`onProblem` or `heartbeat`."}
                            applied: {type: boolean}
                            values:
                              type: array
                              description: As for a job.
                              items:
                                type: object
                                required: [key, text]
                                additionalProperties: false
                                properties:
                                  key: {type: string}
                                  text: {type: string}
                                  secret: {type: boolean}
                                  sum: {type: string}
                            routes:
                              type: array
                              items:
                                type: object
                                required: [name]
                                additionalProperties: false
                                properties:
                                  name: {type: string}
                                  jobs: {type: array, items: {type: string}}
                                  labels: {type: object, additionalProperties: {type: string}}
                      jobs:
                        type: array
                        items:
                          type: object
                          required: [name]
                          additionalProperties: false
                          properties:
                            name: {type: string}
                            labels: {type: object, additionalProperties: {type: string}}
                            remote: {type: boolean, description: The job belongs to a different host.}
                  jobs:
                    type: array
                    items:
                      type: object
                      required: [name, chain, values]
                      additionalProperties: false
                      properties:
                        name: {type: string}
                        chain: {type: string, description: The first job of its chain.}
                        next: {type: array, description: The next three firings., items: {$ref: "#/components/schemas/Instant"}}
                        backlog: {type: integer, description: Firings that were due and are still to run.}
                        retries: {type: integer, description: Pending retries.}
                        rounds: {type: integer, description: Open rounds in which it has yet to start.}
                        values:
                          type: array
                          items:
                            type: object
                            required: [key, text]
                            additionalProperties: false
                            properties:
                              key: {type: string}
                              text: {type: string}
                              secret: {type: boolean, description: The text is masked.}
                              sum: {type: string, description: A keyed hash to compare instead of the text. A secret has none below the scope operate.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /apply:
    get:
      operationId: getApplyStatus
      tags: [agent]
      summary: The applied versions, and the version of each node.
      responses:
        "200":
          description: Without an `apply` section, it has only `enabled`.
          content:
            application/json:
              schema:
                type: object
                required: [enabled]
                additionalProperties: false
                properties:
                  enabled: {type: boolean}
                  cluster: {type: string, description: The ID that a statement must name.}
                  version: {type: integer, description: The newest that was agreed on.}
                  hash: {type: string, description: "Of that version: the SHA-256 of its statement followed by its signature."}
                  signers: {type: array, description: The fingerprints of the accepted keys., items: {type: string}}
                  nodes: {type: array, items: {$ref: "#/components/schemas/ApplyNode"}}
                  versions:
                    type: array
                    description: At most 20, the newest first.
                    items:
                      type: object
                      required: [version, time, key, statement, signature]
                      additionalProperties: false
                      properties:
                        version: {type: integer}
                        time: {$ref: "#/components/schemas/Instant"}
                        key: {type: string, description: The fingerprint of the signer's key.}
                        signer: {type: string, description: The comment of that key.}
                        note: {type: string}
                        statement: {type: string}
                        signature: {type: string}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
    post:
      operationId: apply
      tags: [agent]
      summary: Switch all nodes to a signed version.
      description: >-
        A statement with `"dry_run": true` is only checked. The status is also 403 if the key is not a signer, or if the
        statement names another cluster. It is 400 for the files of another `project`, unless `replace_project` is set.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Bundle"}}}}
      responses:
        "200": {description: "It was committed, or its dry run has passed.", content: {application/json: {schema: {$ref: "#/components/schemas/ApplyResult"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {description: "It is not the next version, or the agent has no `apply` section.", content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        "422": {description: A node rejects it; nothing has changed., content: {application/json: {schema: {$ref: "#/components/schemas/ApplyResult"}}}}
        "503": {description: No majority answers. The text says whether it may have been committed., content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /apply/versions/{version}:
    get:
      operationId: getBundle
      tags: [agent]
      summary: A kept version with its files.
      description: Needs the scope admin.
      parameters:
        - {name: version, in: path, required: true, schema: {type: integer, minimum: 1}}
      responses:
        "200": {description: The version., content: {application/json: {schema: {$ref: "#/components/schemas/Bundle"}}}}
        "404": {$ref: "#/components/responses/NotFound"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /reload:
    post:
      operationId: reload
      tags: [agent]
      summary: Reload the configuration.
      description: The reload is atomic.
      responses:
        "200": {description: It is in effect., content: {application/json: {schema: {$ref: "#/components/schemas/ConfigStatus"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "422": {description: It has errors; the old one stays in effect except as settings_loaded says., content: {application/json: {schema: {$ref: "#/components/schemas/ConfigStatus"}}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /actions:
    get:
      operationId: listActions
      tags: [cluster]
      summary: What operators have done on all nodes, newest first.
      parameters:
        - {name: job, in: query, description: "A job name, or a pattern with *.", schema: {type: string}}
        - {name: node, in: query, description: The node through which it was done., schema: {type: string}}
        - {name: action, in: query, description: "A verb, such as pause.", schema: {type: string}}
        - {name: who, in: query, description: "The name of a token or account, or a pattern with *.", schema: {type: string}}
        - {name: from, in: query, description: "The earliest time: 2h (ago), a date or RFC 3339.", schema: {type: string}}
        - {name: to, in: query, description: "The end, exclusive, in the same forms.", schema: {type: string}}
        - {name: limit, in: query, description: The size of a page., schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: cursor, in: query, description: next_cursor of the page before., schema: {type: string}}
      responses:
        "200": {description: A page., content: {application/json: {schema: {$ref: "#/components/schemas/ActionPage"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /audit:
    get:
      operationId: getAudit
      tags: [cluster]
      summary: Compare the firings that were due with the records.
      description: >
        In a cluster the answer takes five seconds longer if a record is absent, because it may be on its way.
        A client that accepts text/event-stream gets server-sent events instead: progress with an AuditProgress
        twice a second, and finally end with an AuditEnd.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {name: from, in: query, description: "The earliest firing: 2h (ago), a date or RFC 3339.", schema: {type: string, default: 30d}}
        - {name: to, in: query, description: "The end, exclusive, in the same forms.", schema: {type: string, default: now}}
      responses:
        "200":
          description: The account of each job.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Audit"}}
            text/event-stream: {schema: {oneOf: [{$ref: "#/components/schemas/AuditProgress"}, {$ref: "#/components/schemas/AuditEnd"}]}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /events:
    get:
      operationId: followEvents
      tags: [agent]
      summary: Stream the events of this node.
      description: >
        Server-sent events whose names are the kinds of events and whose data are events.
        A comment comes after 15 s of silence. The agent keeps some thousands of events:
        a client that falls behind, or comes back too late, gets an event of kind lost.
      parameters:
        - {name: job, in: query, description: Only events of this job., schema: {type: string}}
        - {name: kind, in: query, description: "Only events of these kinds, separated by commas. May be repeated.", schema: {type: string}}
        - {name: last, in: query, description: Number of past events to send first., schema: {type: integer, minimum: 0, maximum: 4096, default: 0}}
        - {$ref: "#/components/parameters/Scope"}
        - {$ref: "#/components/parameters/LastEventID"}
      responses:
        "200": {description: The stream., content: {text/event-stream: {schema: {$ref: "#/components/schemas/Event"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /monitor:
    get:
      operationId: followAgentLog
      tags: [agent]
      summary: Stream the agent's log.
      description: >
        Requires a token of scope operate. Server-sent events: line, or lost where lines are
        missing, each with an AgentLine. A comment comes after 15 s of silence. Lines of
        lower levels than the agent logs are recorded while a client follows them, and half
        a minute longer.
      parameters:
        - {name: level, in: query, description: The lowest level., schema: {type: string, enum: [trace, debug, info, warn, error], default: info}}
        - {name: last, in: query, description: Number of past lines to send first., schema: {type: integer, minimum: 0, maximum: 1024, default: 0}}
        - {$ref: "#/components/parameters/LastEventID"}
      responses:
        "200": {description: The stream., content: {text/event-stream: {schema: {$ref: "#/components/schemas/AgentLine"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /metrics:
    get:
      operationId: getMetrics
      tags: [agent]
      summary: Metrics for Prometheus.
      description: >
        In the classic text format, or in OpenMetrics if the Accept header mentions it.
        404 if the metrics are off.
      responses:
        "200":
          description: The metrics.
          content:
            text/plain: {schema: {type: string}}
            application/openmetrics-text: {schema: {type: string}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /openapi.yaml:
    get:
      operationId: getDescription
      tags: [agent]
      summary: This description.
      responses:
        "200": {description: This description., content: {application/yaml: {schema: {type: string}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /status:
    get:
      operationId: getStatus
      tags: [jobs]
      summary: The state or next firing of each job.
      responses:
        "200":
          description: In the order of the configuration; JSON only if application/json is accepted by name.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {type: array, items: {$ref: "#/components/schemas/JobStatus"}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs:
    get:
      operationId: listJobs
      tags: [jobs]
      summary: The jobs, in the order of the configuration.
      parameters:
        - {name: name, in: query, description: Only the jobs with exactly this name., schema: {type: string}}
        - {name: match, in: query, description: "Only the jobs that match this pattern, in which * stands for any text. Can be repeated.", schema: {type: array, maxItems: 1000, items: {type: string, maxLength: 256}}}
        - {$ref: "#/components/parameters/Label"}
        - {name: host, in: query, description: Omits the Local jobs and crontab entries of all other hosts., schema: {type: string}}
        - {name: brief, in: query, description: "Leaves the history of each job empty, which is most of the response.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Scope"}
      responses:
        "200": {description: The jobs., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Job"}}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /job-groups:
    get:
      operationId: listJobGroups
      tags: [jobs]
      summary: The jobs of all nodes, with a summary in place of the jobs that many hosts have.
      parameters:
        - {name: open, in: query, description: Lists all jobs of the group with this name. May be repeated., schema: {type: string}}
        - {name: host, in: query, description: Lists all jobs of this host. May be repeated., schema: {type: string}}
      responses:
        "200": {description: The jobs and their groups., content: {application/json: {schema: {$ref: "#/components/schemas/GroupedJobs"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getJob
      tags: [jobs]
      summary: One job.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
      responses:
        "200": {description: The job., content: {application/json: {schema: {$ref: "#/components/schemas/Job"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/definition:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    get:
      operationId: getJobDefinition
      tags: [jobs]
      summary: All keys of a job that do not have their built-in value.
      description: Only its own host has a `Local` job or a crontab entry. Each request parses the configuration, so do not poll.
      responses:
        "200":
          description: The keys, with those from `defaults`, in the order of the reference.
          content:
            application/json:
              schema:
                title: Definition
                type: object
                required: [name, values]
                additionalProperties: false
                properties:
                  name: {type: string}
                  file: {type: string, description: "Where the job is written. For a crontab entry, the path from the `crontabs` section."}
                  line: {type: integer}
                  version: {type: integer, description: The applied version; absent for a job of the host.}
                  runs_with: {type: string, description: "The shell that runs the command on this node, with its options. Absent if the job does not use a shell."}
                  values:
                    type: array
                    items:
                      type: object
                      required: [key, text]
                      additionalProperties: false
                      properties:
                        key: {type: string}
                        text: {type: string, description: May have several lines.}
                        secret: {type: boolean, description: "The text is masked with `***`."}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/file:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    get:
      operationId: getJobFile
      tags: [jobs]
      summary: The script of a job, or another of its files, with the content.
      description: Needs the scope admin.
      parameters:
        - {name: path, in: query, required: true, description: A name from the job's `files`., schema: {type: string}}
      responses:
        "200": {description: The file., content: {application/json: {schema: {$ref: "#/components/schemas/JobFile"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/next:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getNext
      tags: [jobs]
      summary: Upcoming firings according to the schedule.
      description: Cluster state and pauses are ignored.
      parameters:
        - {name: n, in: query, description: How many., schema: {type: integer, minimum: 1, maximum: 1000, default: 10}}
        - {name: from, in: query, description: List firings after this time; now by default., schema: {type: string, format: date-time}}
      responses:
        "200": {description: The firings., content: {application/json: {schema: {$ref: "#/components/schemas/Next"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /runs:
    get:
      operationId: queryRuns
      tags: [jobs]
      summary: The finished runs and missed firings of all jobs and nodes, newest first.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {$ref: "#/components/parameters/RunsName"}
        - {$ref: "#/components/parameters/RunsNode"}
        - {$ref: "#/components/parameters/RunsStatus"}
        - {$ref: "#/components/parameters/RunsTrigger"}
        - {$ref: "#/components/parameters/RunsFrom"}
        - {$ref: "#/components/parameters/RunsTo"}
        - {name: limit, in: query, description: Records in the page., schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: cursor, in: query, description: The next_cursor of the page before., schema: {type: string}}
        - {name: ended_from, in: query, description: "Only the runs that have started, and have ended at this time or later. It has the formats of from. Together with to, it selects the runs that overlap a period.", schema: {type: string}}
        - {name: fold_polls, in: query, description: List only the newest of the consecutive polls that a node has made for a firing., schema: {type: boolean, default: false}}
      responses:
        "200": {description: One page., content: {application/json: {schema: {$ref: "#/components/schemas/RunPage"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /runs/totals:
    get:
      operationId: getRunTotals
      tags: [jobs]
      summary: Results and durations of each job or node, the longest median first.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {$ref: "#/components/parameters/RunsName"}
        - {$ref: "#/components/parameters/RunsNode"}
        - {$ref: "#/components/parameters/RunsStatus"}
        - {$ref: "#/components/parameters/RunsTrigger"}
        - {$ref: "#/components/parameters/RunsFrom"}
        - {$ref: "#/components/parameters/RunsTo"}
        - {name: by, in: query, description: What each total is about., schema: {type: string, enum: [job, node], default: job}}
      responses:
        "200": {description: The totals., content: {application/json: {schema: {$ref: "#/components/schemas/RunTotals"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /runs/timeline:
    get:
      operationId: getRunTimeline
      tags: [jobs]
      summary: When each job ran in a period, by default the last 24 hours.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {$ref: "#/components/parameters/RunsName"}
        - {$ref: "#/components/parameters/RunsNode"}
        - {$ref: "#/components/parameters/RunsStatus"}
        - {$ref: "#/components/parameters/RunsTrigger"}
        - {$ref: "#/components/parameters/RunsFrom"}
        - {$ref: "#/components/parameters/RunsTo"}
        - {name: limit, in: query, description: The number of jobs., schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        "200": {description: The timeline., content: {application/json: {schema: {$ref: "#/components/schemas/RunTimeline"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /runs/summary:
    get:
      operationId: getRunSummary
      tags: [jobs]
      summary: Results and durations for equal parts of a period, by default the last 24 hours.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {$ref: "#/components/parameters/RunsName"}
        - {$ref: "#/components/parameters/RunsNode"}
        - {$ref: "#/components/parameters/RunsStatus"}
        - {$ref: "#/components/parameters/RunsTrigger"}
        - {$ref: "#/components/parameters/RunsFrom"}
        - {$ref: "#/components/parameters/RunsTo"}
        - {name: buckets, in: query, description: The number of parts., schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        "200": {description: The summary., content: {application/json: {schema: {$ref: "#/components/schemas/RunSummary"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /snapshot:
    get:
      operationId: saveSnapshot
      tags: [agent]
      summary: A backup of the history. Needs the scope operate.
      responses:
        "200": {description: The snapshot. The connection is aborted if it cannot be completed., content: {application/gzip: {schema: {type: string}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /snapshot/restore:
    post:
      operationId: restoreSnapshot
      tags: [agent]
      summary: Add the records of a snapshot to the history. Nothing is started, paused or removed.
      requestBody: {required: true, content: {application/gzip: {schema: {type: string}}}}
      responses:
        "200": {description: The records were added., content: {application/json: {schema: {$ref: "#/components/schemas/Restored"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The agent runs in memory, or its disk is nearly full.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/runs/{id}:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: id, in: path, required: true, description: The run_id of a run on any node., schema: {type: string, minLength: 1}}
    get:
      operationId: getRun
      tags: [jobs]
      summary: One run, for as long as its record is kept.
      responses:
        "200": {description: The run., content: {application/json: {schema: {$ref: "#/components/schemas/RunRecord"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/runs:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getRuns
      tags: [jobs]
      summary: The finished runs of a job, and its missed firings.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
      responses:
        "200": {description: The runs., content: {application/json: {schema: {$ref: "#/components/schemas/Runs"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/runs/{id}/output:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: id, in: path, required: true, description: The run_id of a run on any node., schema: {type: string, minLength: 1}}
    get:
      operationId: getOutput
      tags: [jobs]
      summary: The last lines that a run has printed.
      description: >
        The run may be active, and on any node. The output of a run that did not succeed is
        kept on all nodes, other output on the node of the run.
      responses:
        "200":
          description: The lines; JSON only if application/json is accepted by name.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: "#/components/schemas/RunOutput"}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/why:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getWhy
      tags: [jobs]
      summary: The outcome of each firing of a job, with its reason.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
        - {name: at, in: query, description: Explain only the firing at this time., schema: {type: string, format: date-time}}
      responses:
        "200": {description: The reasons., content: {application/json: {schema: {$ref: "#/components/schemas/Why"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/firings:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getFiringResults
      tags: [jobs]
      summary: One result for each firing of a job, with its standing, its runs and its remedy.
      description: >-
        Without a period, the response has the recent firings. A period also covers the archive, up to its newest 1,000 runs and
        missed firings. With `limit`, the response is a page with the newest results of the period, or of all time.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
        - {name: from, in: query, description: The first firing of the period., schema: {type: string, format: date-time}}
        - {name: to, in: query, description: "The last firing of the period, which has no end by default. Requires from or limit.", schema: {type: string, format: date-time}}
        - {name: limit, in: query, description: The number of results on a page. A page has more if several hosts share its oldest firing., schema: {type: integer, minimum: 1, maximum: 200}}
        - {name: cursor, in: query, description: The next_cursor of the previous page. Requires limit., schema: {type: string}}
        - {name: status, in: query, description: "Selects the firings that were missed, or that have a run with one of these outcomes, separated by commas. Requires limit.", schema: {type: string}}
      responses:
        "200": {description: The results., content: {application/json: {schema: {$ref: "#/components/schemas/FiringResults"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/undone:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: getUndoneFirings
      tags: [jobs]
      summary: The firings of a job that are undone on any host, also if they are no longer a problem.
      parameters:
        - {name: from, in: query, description: "Covers the firings that have failed, were missed or were skipped since then, by default in the last 28 days. Open problems are always included.", schema: {type: string, format: date-time}}
      responses:
        "200": {description: The firings., content: {application/json: {schema: {$ref: "#/components/schemas/UndoneFirings"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/chain:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    get:
      operationId: getChain
      tags: [jobs]
      summary: A round of the chain to which a job belongs.
      parameters:
        - {name: at, in: query, description: The round that began at this instant; without it the newest., schema: {type: string, format: date-time}}
        - {name: archive, in: query, description: Also read the archive if the recent records do not reach back to the round., schema: {type: boolean}}
        - {name: "on", in: query, description: "The node whose round is shown, because each node has its own rounds of an EveryNode chain. This node by default.", schema: {type: string}}
      responses:
        "200": {description: The round., content: {application/json: {schema: {$ref: "#/components/schemas/Chain"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503":
          description: The node in the parameter on cannot be asked.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}

  /jobs/{name}/chain/start:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: startChain
      tags: [jobs]
      summary: Start a round of a chain, named by a first job or by its DAG.
      description: 409 if no other job follows it, or if it follows one itself.
      requestBody:
        description: Values for the parameters of the job. Jobs without parameters ignore it.
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/StartRequest"}}}
      responses:
        "200":
          description: The request was valid.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/decision:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: decide
      tags: [jobs]
      summary: Approve or reject a round of a job that awaits approval.
      description: 409 if the job does not wait for an approval, or another decision came first. 503 if the cluster does not confirm the decision.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/DecisionRequest"}}}
      responses:
        "200": {description: The decision is recorded., content: {application/octet-stream: {schema: {type: string, maxLength: 0}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dags/{name}/trigger:
    parameters:
      - {name: name, in: path, required: true, description: The name of the DAG., schema: {type: string}}
    post:
      operationId: triggerDAG
      tags: [jobs]
      summary: Start a round of a DAG.
      description: The firing of the answer is the key of the run.
      requestBody:
        description: Values for the parameters of the job. Jobs without parameters ignore it.
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/StartRequest"}}}
      responses:
        "200":
          description: The request was valid.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dags/{name}/runs/{key}/tasks/{id}/decision:
    parameters:
      - {name: name, in: path, required: true, description: The name of the DAG., schema: {type: string}}
      - {name: key, in: path, required: true, description: The instant of the round., schema: {type: string, format: date-time}}
      - {name: id, in: path, required: true, description: The id of the task., schema: {type: string}}
    post:
      operationId: decideTask
      tags: [jobs]
      summary: Approve or reject a round of a job that awaits approval.
      description: 409 if the job does not wait for an approval, or another decision came first. 503 if the cluster does not confirm the decision.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/DecisionRequest"}}}
      responses:
        "200": {description: The decision is recorded., content: {application/octet-stream: {schema: {type: string, maxLength: 0}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/runs/{id}/logs:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: id, in: path, required: true, description: The run_id of a run on any node., schema: {type: string, minLength: 1}}
    get:
      operationId: followRun
      tags: [jobs]
      summary: Stream the output of one run, on any node.
      description: >
        Server-sent events as in /jobs/{name}/logs. The end has the reason running if the node
        stops answering. Lines from another node are cut at 100 KiB, unless all is set.
      parameters:
        - {name: all, in: query, description: "Send the whole output, from the first line. Notes of the stream agent replace what is missing.", schema: {type: boolean, default: false}}
        - {name: follow, in: query, description: "With all: false ends the stream after the output so far.", schema: {type: boolean, default: true}}
        - {name: node, in: query, description: The node of the run. Needed until the run is in the history., schema: {type: string}}
        - {$ref: "#/components/parameters/LastEventID"}
      responses:
        "200":
          description: The stream.
          content:
            text/event-stream:
              schema:
                anyOf:
                  - {$ref: "#/components/schemas/LogLine"}
                  - {$ref: "#/components/schemas/LogEnd"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/runs/{id}/output.txt:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: id, in: path, required: true, description: The run_id of a run on any node., schema: {type: string, minLength: 1}}
    get:
      operationId: downloadOutput
      tags: [jobs]
      summary: The whole output of a run so far, as a file.
      description: >
        A line such as "[... 12 lines left out: not kept ...]" replaces output that is not stored,
        or whose node cannot be asked.
      parameters:
        - {name: node, in: query, description: The node of the run. Needed until the run is in the history., schema: {type: string}}
      responses:
        "200": {description: Both streams in the order of their arrival., content: {text/plain: {schema: {type: string}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/logs:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    get:
      operationId: followLogs
      tags: [jobs]
      summary: Stream the output of the newest run.
      description: >
        Server-sent events. Each line event has a LogLine: first the buffered lines of the
        run, then new ones. The end event, with a LogEnd, is the last one; then the
        client may ask for the next run. A comment comes after 15 s of silence. Each id
        begins with the run_id, followed by a minus or plus and a number; that of the end is
        the id of the last line.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
        - {name: follow, in: query, description: "false: end after the buffered lines.", schema: {type: boolean, default: true}}
        - {$ref: "#/components/parameters/LastEventID"}
      responses:
        "200":
          description: The stream.
          content:
            text/event-stream:
              schema:
                anyOf:
                  - {$ref: "#/components/schemas/LogLine"}
                  - {$ref: "#/components/schemas/LogEnd"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /calendar.ics:
    get:
      operationId: getCalendar
      tags: [jobs]
      summary: The firings of the coming days, as a calendar for other programs.
      description: >
        Based only on the schedules. Jobs that fire more than 24 times a day are left out.
      parameters:
        - {name: days, in: query, description: How many., schema: {type: integer, minimum: 1, maximum: 31, default: 7}}
        - {name: from, in: query, description: The calendar begins after this instant. The default is now., schema: {type: string, format: date-time}}
        - {name: to, in: query, description: "The end of the calendar, in place of days. It can be at most 31 days after the beginning.", schema: {type: string, format: date-time}}
        - {name: match, in: query, description: "A job name pattern, in which each * stands for any text.", schema: {type: string, maxLength: 256, default: "*"}}
      responses:
        "200":
          description: The firings; JSON only if application/json is accepted by name.
          content:
            text/calendar: {schema: {type: string}}
            application/json: {schema: {$ref: "#/components/schemas/Calendar"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /output:
    get:
      operationId: searchOutput
      tags: [jobs]
      summary: Search the output of runs on all nodes.
      description: >
        Case is ignored. With text, the whole stored output of the last 10 finished runs of each job is searched on
        each node that can be reached, for two seconds at most. With lines, all runs are searched, including those in
        progress, for eight seconds at most. One of these two parameters is required, and those after lines apply only with it.
      parameters:
        - {name: text, in: query, schema: {type: string, minLength: 3, maxLength: 200}}
        - {name: coverage, in: query, description: "Answer with a SearchResult, which also says what was not searched.", schema: {type: boolean}}
        - {name: lines, in: query, description: Answer with a SearchResult that has up to this many of the newest lines., schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: grep, in: query, description: Only the lines that contain this text., schema: {type: string, maxLength: 200}}
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {name: node, in: query, description: Search only this node., schema: {type: string}}
        - {name: status, in: query, description: Only the runs with one of these comma-separated outcomes., schema: {type: string}}
        - {name: from, in: query, description: "Only the lines from this time on, in the formats of GET /runs.", schema: {type: string}}
        - {name: to, in: query, description: Only the lines before this time., schema: {type: string}}
      responses:
        "200":
          description: The matching lines, newest first. With text, only the first such line of each run.
          content:
            application/json:
              schema:
                oneOf:
                  - {type: array, maxItems: 100, items: {$ref: "#/components/schemas/FoundLine"}}
                  - {$ref: "#/components/schemas/SearchResult"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /schedule/next:
    get:
      operationId: previewSchedule
      tags: [jobs]
      summary: Preview the firings of a schedule.
      description: >
        The parameters besides n and from are keys of a job, with their defaults: schedule, or
        in its place the keys of its map form; timezone, utc and dayMatch. Values that a
        configuration would reject get 400, as do unknown parameters.
      parameters:
        - {name: schedule, in: query, description: "Five fields, six or seven, a macro, @every or @reboot.", schema: {type: string, maxLength: 4096}}
        - {name: minute, in: query, description: The map form., schema: {type: string}}
        - {name: hour, in: query, description: The map form., schema: {type: string}}
        - {name: dayOfMonth, in: query, description: The map form., schema: {type: string}}
        - {name: month, in: query, description: The map form., schema: {type: string}}
        - {name: dayOfWeek, in: query, description: The map form., schema: {type: string}}
        - {name: year, in: query, description: The map form., schema: {type: string}}
        - {name: timezone, in: query, description: An IANA name., schema: {type: string}}
        - {name: utc, in: query, description: "false: without a timezone, that of the agent's machine.", schema: {type: boolean, default: true}}
        - {name: dayMatch, in: query, description: How the two day fields combine., schema: {type: string, enum: [and, or], default: and}}
        - {name: n, in: query, description: How many., schema: {type: integer, minimum: 1, maximum: 1000, default: 10}}
        - {name: from, in: query, description: List firings after this time; now by default., schema: {type: string, format: date-time}}
      responses:
        "200": {description: The firings., content: {application/json: {schema: {$ref: "#/components/schemas/SchedulePreview"}}}}
        "400":
          description: A parameter or the schedule is invalid.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: "#/components/schemas/ScheduleError"}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/test-reports:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: testReports
      tags: [jobs]
      summary: Send a test to each receiver of the job's reports.
      description: Unless the token is limited to some jobs, the job's route of `onProblem` is tested too. The job does not run. It takes up to a minute, until all receivers have answered.
      parameters:
        - {name: node, in: query, description: "The node that sends the test. By default, those that would send the real report.", schema: {type: string}}
      responses:
        "200":
          description: The responses of the receivers.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ReportAnswer"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /test-reports:
    post:
      operationId: testOnProblem
      tags: [agent]
      summary: Send a test to each receiver of onProblem.
      description: The list is empty if no node in reach has the setting.
      parameters:
        - {name: node, in: query, description: "The node that sends the test. By default, those that would send the real report.", schema: {type: string}}
      responses:
        "200":
          description: The responses of the receivers.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ReportAnswer"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/start:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: startJob
      tags: [jobs]
      summary: Start a job now, on this node.
      description: >
        The schedule and the leader are ignored. The concurrencyPolicy applies: with
        Forbid nothing starts while it runs, with Replace the old instances end first.
        Ask for JSON to learn whether the job started: the status is 200 in any case.
      requestBody:
        description: Values for the parameters of the job. Jobs without parameters ignore it.
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/StartRequest"}}}
      parameters:
        - {name: node, in: query, description: "The target node, or owner for the node where the job is scheduled to run. This node by default.", schema: {type: string}}
        - {name: key, in: query, description: "A random text that the agent stores with the run, so that the client can find the run if the answer is lost.", schema: {type: string, pattern: '^[A-Za-z0-9-]{0,64}$'}}
      responses:
        "200":
          description: The request was valid.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/firings/{at}/start:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: at, in: path, required: true, description: The instant at which it was due., schema: {$ref: "#/components/schemas/Instant"}}
    post:
      operationId: startFiring
      tags: [jobs]
      summary: Run a past firing on this node, unless it has run.
      description: >
        YACRON2_FIRING is the instant at which it was due. 409 if the job was not due then, or if the
        firing has run on any node of the cluster. A job of a chain runs on its owner, and the jobs
        after it are repeated.
      parameters:
        - {name: again, in: query, description: Run it even if it has already run., schema: {type: boolean}}
        - {name: if_unchanged, in: query, description: "The fingerprint of the step in this round. If the step now has a different one, the answer is 409 with the code changed.", schema: {type: string}}
        - {name: with, in: query, description: "With again: other jobs of the chain to repeat, unless they are disabled. Their owners start them, and a step after several of them runs once. If an owner does not answer or has web.remoteStart off, none of them is repeated, and the answer lacks together.", schema: {type: array, items: {type: string}}}
      requestBody:
        description: Values for the parameters of the job. Jobs without parameters ignore it.
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/StartRequest"}}}
      responses:
        "200":
          description: The request was valid.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /repair:
    get:
      operationId: getRepairPlan
      tags: [jobs]
      summary: List the firings that have failed or were missed, and what a repair would do about them.
      description: >
        If the request selects one job of a chain, it selects the chain.
        In a cluster, it takes five seconds longer if a firing has no record.
      parameters:
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
        - {name: from, in: query, description: "The earliest firing, in RFC 3339 format or as a date in each job's time zone. Without it, the plan covers the problems that are open now.", schema: {type: string}}
        - {name: to, in: query, description: "The last firing, in the same forms.", schema: {type: string, default: now}}
        - {name: node, in: query, description: Only the jobs that this host runs for itself., schema: {type: string}}
        - {name: lost, in: query, description: Include work that may have been done., schema: {type: boolean}}
        - {name: paused, in: query, description: "Include the firings that a pause has skipped. Without from, that is each job's last pause.", schema: {type: boolean}}
        - {name: latest, in: query, description: Plan only the newest firing of each job. The dismissals then cover the earlier firings., schema: {type: boolean}}
      responses:
        "200": {description: The plan., content: {application/json: {schema: {$ref: "#/components/schemas/RepairPlan"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/firings/{at}/repair:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: at, in: path, required: true, description: The firing., schema: {$ref: "#/components/schemas/Instant"}}
    post:
      operationId: repairFiring
      tags: [jobs]
      summary: Repair a firing of a plan, unless it may have been started since.
      description: >
        The job is the first of the steps in the plan. If the firing may have been started since the plan was made, the
        answer is 409 with the code changed. Ask for a new plan then. It is safe to send the request again.
      parameters:
        - {name: if_unchanged, in: query, required: true, description: The fingerprint of the firing in the plan., schema: {type: string}}
        - {name: with, in: query, description: "The other steps in the plan. If the answer lacks together, they have not started.", schema: {type: array, items: {type: string}}}
        - {name: node, in: query, description: "The host in the plan, if it has one.", schema: {type: string}}
      responses:
        "200": {description: The request was valid., content: {application/json: {schema: {$ref: "#/components/schemas/Start"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /orders:
    post:
      operationId: createOrder
      tags: [jobs]
      summary: Let the agent repair or backfill a list of firings.
      description: >
        The agent continues without the client, and after a restart. Before each start, it checks that the token still covers
        the job's whole chain. The body may have 32 MiB and 100,000 firings.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/OrderRequest"}}}
      responses:
        "200": {description: The order is stored., content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}
    get:
      operationId: listOrders
      tags: [jobs]
      summary: List the orders that are in progress, or have ended in the last hour.
      description: With scope=cluster, the agent asks all nodes, and waits up to a second for them.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
        - {$ref: "#/components/parameters/RunsJob"}
        - {$ref: "#/components/parameters/Label"}
      responses:
        "200": {description: The orders without their results., content: {application/json: {schema: {$ref: "#/components/schemas/OrderList"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /orders/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The ID of the order., schema: {type: string}}
      - {name: node, in: query, description: The node that has the order. This node by default., schema: {type: string}}
      - {$ref: "#/components/parameters/RunsJob"}
      - {$ref: "#/components/parameters/Label"}
      - {name: after, in: query, description: The value of next in the previous answer. The earlier results are left out., schema: {type: integer, minimum: 0}}
      - {name: wait_ms, in: query, description: "Delay the answer while the order is running, by up to 3,000 milliseconds.", schema: {type: integer, minimum: 0}}
    get:
      operationId: getOrder
      tags: [jobs]
      summary: Show the progress and the results of an order, for the selected jobs.
      description: To follow an order, repeat the request until the state is not running and no further results come.
      responses:
        "200": {description: The order., content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /orders/{id}/stop:
    parameters:
      - {name: id, in: path, required: true, description: The ID of the order., schema: {type: string}}
      - {name: node, in: query, description: The node that has the order. This node by default., schema: {type: string}}
      - {$ref: "#/components/parameters/RunsJob"}
      - {$ref: "#/components/parameters/Label"}
      - {name: after, in: query, description: The value of next in the previous answer. The earlier results are left out., schema: {type: integer, minimum: 0}}
      - {name: wait_ms, in: query, description: "Delay the answer while the order is running, by up to 3,000 milliseconds.", schema: {type: integer, minimum: 0}}
    post:
      operationId: stopOrder
      tags: [jobs]
      summary: End an order for the selected jobs.
      description: >
        The runs that have started continue. Once the state is not running, the order starts no further firing of these jobs,
        even after a restart.
      responses:
        "200": {description: The order., content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/dismiss:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: dismiss
      tags: [jobs]
      summary: Record that nobody will repair some failures of a job or its chain.
      description: >
        The body is one of the dismissals of a plan, with a note. The answer is 409 while onlyIfLastSucceeded halts the job.
      parameters:
        - {name: node, in: query, description: "The host of the dismissal, if it has one.", schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Dismissal"}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Dismissal"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/cancel:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: cancelJob
      tags: [jobs]
      summary: End all instances of a job on this node, and its retries.
      description: The answer comes when they have ended.
      parameters:
        - {name: node, in: query, description: "The target node, or owner for the node where the job is scheduled to run. This node by default.", schema: {type: string}}
      responses:
        "200":
          description: They have ended. With node, the result is a Start.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/lost/cancel:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: cancelLost
      tags: [jobs]
      summary: Give up the runs of a job on nodes that do not answer.
      description: Any node that reaches a majority accepts it.
      responses:
        "200":
          description: The node of each run that now counts as lost. The list is empty if there was no such run.
          content:
            application/json: {schema: {type: array, items: {type: string}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/runs/{id}/cancel:
    parameters:
      - {$ref: "#/components/parameters/JobName"}
      - {name: id, in: path, required: true, description: The run_id of a run in progress., schema: {type: string, minLength: 1}}
    post:
      operationId: cancelRun
      tags: [jobs]
      summary: End one run of a job, and its retries.
      description: The other runs of the job continue.
      parameters:
        - {name: node, in: query, description: The node of the run. This node by default., schema: {type: string}}
      responses:
        "200":
          description: The result. If the run is not in progress on that node, the state is failed and the code is changed.
          content:
            application/json: {schema: {$ref: "#/components/schemas/Start"}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/retries/cancel:
    parameters: [{$ref: "#/components/parameters/JobName"}]
    post:
      operationId: cancelRetries
      tags: [jobs]
      summary: Drop the pending retries of a job.
      description: Any node accepts it, except for an EveryNode job. 409 if no retry is pending.
      responses:
        "200":
          description: They will not start.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /jobs/{name}/pause:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    post:
      operationId: pauseJob
      tags: [jobs]
      summary: Pause a job, on this node or on all.
      description: Replaces an earlier pause. Skipped firings do not run later.
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/PauseRequest"}}}
      parameters:
        - {$ref: "#/components/parameters/Scope"}
      responses:
        "200":
          description: The pause. With scope=cluster a ClusterPause.
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/Pause"}
                  - {$ref: "#/components/schemas/ClusterPause"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /jobs/{name}/resume:
    parameters: [{$ref: "#/components/parameters/JobName"}, {$ref: "#/components/parameters/Host"}]
    post:
      operationId: resumeJob
      tags: [jobs]
      summary: End the pause of a job, on this node or on all.
      parameters:
        - {$ref: "#/components/parameters/Scope"}
      responses:
        "200":
          description: Done. There is a body only with scope=cluster.
          content:
            application/octet-stream: {schema: {type: string, maxLength: 0}}
            application/json: {schema: {$ref: "#/components/schemas/ClusterPause"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /pause:
    post:
      operationId: pauseJobs
      tags: [jobs]
      summary: Pause all matching jobs on all nodes.
      description: >
        It also applies to jobs added later. Skipped firings do not run later. A job that is resumed individually is exempt.
        The pattern and the labels together identify the pause. The answer is 404 for an unknown name or label, and has a
        warning if no job matches yet. A token that is limited to some jobs needs a pattern within those jobs, also with labels.
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: "#/components/schemas/PauseRequest"}}}
      parameters:
        - {name: match, in: query, description: "A job name pattern. Each * stands for any text, so that * alone covers all jobs. Required without label.", schema: {type: string, minLength: 1, maxLength: 256}}
        - {$ref: "#/components/parameters/Label"}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ClusterPause"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: There are too many pauses on all nodes, or too many for a limited token, or a member is too old for labels.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /pause/progress:
    get:
      operationId: getPauseProgress
      tags: [jobs]
      summary: Ask the nodes whether the jobs of a pause on all nodes are idle.
      description: >
        Give name for the pause of one job, or the match and label of POST /pause. Repeat the request until idle is true.
      parameters:
        - {name: name, in: query, description: The name of a job that was paused with scope=cluster., schema: {type: string}}
        - {name: match, in: query, description: The pattern of the pause. Required without name., schema: {type: string, minLength: 1, maxLength: 256}}
        - {$ref: "#/components/parameters/Label"}
      responses:
        "200": {description: The progress., content: {application/json: {schema: {$ref: "#/components/schemas/PauseProgress"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "409":
          description: No such pause is in force, or it covers jobs that the token may not see.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /resume:
    post:
      operationId: resumeJobs
      tags: [jobs]
      summary: End the pause that POST /pause has begun with the same pattern and labels.
      description: >
        Jobs that are also paused individually stay paused.
      parameters:
        - {name: match, in: query, description: "A job name pattern. Each * stands for any text, so that * alone covers all jobs. Required without label.", schema: {type: string, minLength: 1, maxLength: 256}}
        - {$ref: "#/components/parameters/Label"}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/ClusterPause"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: There are too many pauses on all nodes, or too many for a limited token.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /silences:
    get:
      operationId: listSilences
      tags: [jobs]
      summary: The silences that are in effect, the newest first.
      responses:
        "200": {description: The silences., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Silence"}}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /silence:
    post:
      operationId: silence
      tags: [jobs]
      summary: Silence the problems of some jobs or of a host, on all nodes.
      description: >
        Replaces a silence with the same match, labels and node. The answer is 404 for an unknown name, label or node.
        A token that is limited to some jobs needs a pattern within those jobs.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/SilenceRequest"}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SilenceResult"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: There are too many silences, or this node cannot make changes for the whole cluster.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /unsilence:
    post:
      operationId: unsilence
      tags: [jobs]
      summary: End a silence early.
      description: >
        The answer is 404 unless a silence has exactly this match, labels and node.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/UnsilenceRequest"}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/SilenceResult"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /planned:
    get:
      operationId: listPlannedPeriods
      tags: [jobs]
      summary: The planned pauses and silences that lie ahead or are in effect, by their start.
      responses:
        "200": {description: The periods., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PlannedPeriod"}}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
    post:
      operationId: planPeriod
      tags: [jobs]
      summary: Plan a pause or a silence that begins later, on all nodes.
      description: >
        Needs until. Replaces a period with the same kind, job, match, labels, node and from. The answer is 404 for an unknown
        name, label or node. Once the period has begun, the routes that resume on all nodes or unsilence also end it.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/PlannedPeriod"}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PlannedResult"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: There are too many periods, or this node cannot make changes for the whole cluster.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: "#/components/schemas/Error"}}}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /planned/withdraw:
    post:
      operationId: withdrawPeriod
      tags: [jobs]
      summary: Withdraw a planned period, or end it if it has begun.
      description: >
        The answer is 404 unless a period has exactly this kind, job, match, labels, node and from. The other fields are ignored.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/PlannedPeriod"}}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/PlannedResult"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /cluster:
    get:
      operationId: getCluster
      tags: [cluster]
      summary: The cluster as this node sees it.
      responses:
        "200":
          description: The cluster, or that there is none.
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/Cluster"}
                  - {$ref: "#/components/schemas/NoCluster"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /cluster/invite:
    post:
      operationId: invite
      tags: [cluster]
      summary: Create a token with which a node can join.
      description: Requires the scope admin.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
                ttl: {type: number, description: "Seconds, up to 30 days. The default is an hour."}
                replace: {type: boolean, description: Remove the member of that name first.}
                if_needed: {type: boolean, description: Succeed without a change if the node is already a member.}
                worker: {type: boolean, description: The node gets no vote.}
                confined: {type: boolean, description: "A worker that is not trusted, and has no address."}
                tags: {type: array, description: Those of the member list., items: {type: string}}
                remove_after: {type: number, description: Seconds of absence after which the voters remove the worker.}
                reusable: {type: boolean, description: "The name is a pattern with * and ?. Only with confined."}
                max: {type: integer, description: How many members a reusable token admits at a time. The default is 50.}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Invitation"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/invitations:
    get:
      operationId: getInvitations
      tags: [cluster]
      summary: The open invitations, without their tokens.
      description: Requires the scope admin.
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Invitation"}}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /cluster/revoke:
    post:
      operationId: revoke
      tags: [cluster]
      summary: Withdraw an invitation.
      description: Requires the scope admin.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: false}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/remove:
    post:
      operationId: removeMember
      tags: [cluster]
      summary: Remove a member and revoke its key.
      description: Requires the scope admin. behind names the members that still accept the key, and invitations the reusable ones that fit the name. With a lease backend, it gives up the runs of a dead node.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
                force: {type: boolean, description: Allows removing one of three voters.}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, additionalProperties: false, properties: {behind: {type: array, items: {type: string}}, invitations: {type: array, items: {type: string}}}}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/demote:
    post:
      operationId: demoteMember
      tags: [cluster]
      summary: Make a voter a worker.
      description: Requires the scope admin. The note of the result says if the change is not complete yet.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
                force: {type: boolean, description: Allows demoting one of three voters.}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/RosterMember"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/promote:
    post:
      operationId: promoteMember
      tags: [cluster]
      summary: Make a worker a voter.
      description: Requires the scope admin. The note of the result says if the change is not complete yet.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/RosterMember"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/tag:
    post:
      operationId: tagMember
      tags: [cluster]
      summary: Replace the tags that a member has in the member list.
      description: Requires the scope admin.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                name: {type: string}
                tags: {type: array, items: {type: string}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/RosterMember"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/leave:
    post:
      operationId: leaveCluster
      tags: [cluster]
      summary: Take this worker out of its cluster.
      description: Requires the scope admin. The worker starts no more shared jobs, and waits a few seconds for their runs. Repeat the request until left is true.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
      responses:
        "200": {description: Done., content: {application/json: {schema: {$ref: "#/components/schemas/Departure"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/recover:
    post:
      operationId: recover
      tags: [cluster]
      summary: Continue with the reachable members after a majority is lost for good.
      description: Requires the scope admin. If the lost nodes still run, jobs can run twice.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                keep: {type: array, description: "The survivors of an earlier response. Without it, nothing is changed.", items: {type: string}}
      responses:
        "200": {description: Done., content: {application/json: {schema: {type: object, required: [survivors], additionalProperties: false, properties: {survivors: {type: array, items: {type: string}}, lost: {type: array, items: {type: string}}}}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Refused"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unconfirmed"}

  /cluster/differences:
    get:
      operationId: getDifferences
      tags: [cluster]
      summary: The differing jobs of nodes with another job set.
      description: Up to 10 nodes are asked, and up to 50 jobs of each kind are named.
      responses:
        "200":
          description: An entry for each of these nodes.
          content:
            application/json:
              schema:
                type: array
                items:
                  title: Differences
                  type: object
                  required: [node]
                  additionalProperties: false
                  properties:
                    node: {type: string}
                    missing: {type: array, description: Jobs that it does not have., items: {type: string}}
                    extra: {type: array, description: Jobs that only it has., items: {type: string}}
                    changed:
                      type: array
                      items:
                        type: object
                        required: [job, keys]
                        additionalProperties: false
                        properties:
                          job: {type: string}
                          keys: {type: array, description: The keys that differ., items: {type: string}}
                          env_file: {type: string, description: The job's env_file as configured on this node. Present if the names of the job's variables differ.}
                    error: {type: string, description: Why the comparison failed.}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

  /drain:
    post:
      operationId: drainNode
      tags: [cluster]
      summary: Take a node out of service. GET /cluster shows when it is done.
      parameters:
        - {name: node, in: query, description: The name of the node. The default is this one., schema: {type: string}}
        - {name: force, in: query, description: Also if it is the last node that can run some job., schema: {type: boolean}}
      responses:
        "200": {description: The change is stored., content: {application/json: {schema: {$ref: "#/components/schemas/DrainResult"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /undrain:
    post:
      operationId: undrainNode
      tags: [cluster]
      summary: Put a node back into service.
      parameters:
        - {name: node, in: query, description: The name of the node. The default is this one., schema: {type: string}}
      responses:
        "200": {description: The change is stored., content: {application/json: {schema: {$ref: "#/components/schemas/DrainResult"}}}}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /fleet:
    get:
      operationId: getFleet
      tags: [cluster]
      summary: The jobs of all nodes, as last reported.
      description: From memory; no node is contacted for it.
      responses:
        "200":
          description: The nodes, this one first, or that there are no others.
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/Fleet"}
                  - {$ref: "#/components/schemas/NoFleet"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "421": {$ref: "#/components/responses/Misdirected"}
        "429": {$ref: "#/components/responses/TooMany"}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: Needed where the configuration has tokens.}

  parameters:
    JobName:
      name: name
      in: path
      required: true
      description: >
        The name of a job, percent-encoded, a slash as %2F. Clients and proxies shorten paths
        with the segments . and ..; for jobs of these names write "-" here and add the
        parameter name, as in /jobs/-/runs?name=..
      schema: {type: string, minLength: 1}
    Host:
      name: node
      in: query
      description: >
        Selects the Local job or crontab entry of that node, if it has one of this name. For other
        jobs, it names the node whose output is read, or on which the job is paused or resumed. For
        a job that runs on every node, it also selects the node whose runs and decisions are listed.
      schema: {type: string}
    Scope:
      name: scope
      in: query
      description: >
        "cluster": all nodes of the cluster, and not this one alone. The answer then has the
        header Yacron2-Scope.
      schema: {type: string, enum: [cluster]}
    RunsJob: {name: job, in: query, description: "A job name pattern, in which * stands for any text. Can be repeated.", schema: {type: array, maxItems: 1000, items: {type: string}}}
    Label: {name: label, in: query, description: "KEY=VALUE: only the jobs that have this label. Can be repeated, and each label narrows the set.", schema: {type: array, items: {type: string}}}
    RunsName: {name: name, in: query, description: "Exactly one job, instead of a pattern.", schema: {type: string}}
    RunsNode: {name: node, in: query, description: "The node of a run, or the one that recorded a missed firing.", schema: {type: string}}
    RunsStatus: {name: status, in: query, description: "A comma-separated list of success, failure, cancelled, lost, not-yet, skipped and missed.", schema: {type: string}}
    RunsTrigger: {name: trigger, in: query, description: A comma-separated list of triggers. Missed firings have none., schema: {type: string}}
    RunsFrom: {name: from, in: query, description: "The earliest time: a duration ago such as 2h, a time of day, a date or RFC 3339. UTC unless it has an offset.", schema: {type: string}}
    RunsTo: {name: to, in: query, description: "The end of the period, exclusive, written like from.", schema: {type: string}}
    LastEventID:
      name: Last-Event-ID
      in: header
      description: Resume after the event with this ID.
      schema: {type: string}

  responses:
    Healthy:
      description: All is well.
      content:
        text/plain: {schema: {type: string, const: ok}}
        application/json: {schema: {$ref: "#/components/schemas/Health"}}
    BadRequest:
      description: A parameter or the body is invalid.
      content: &error
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: "#/components/schemas/Error"}}
    Unauthorized:
      description: No token, or a wrong one.
      content: *error
    Forbidden:
      description: The token lacks the scope or is limited to some jobs, or the request is cross-origin.
      content: *error
    NotFound:
      description: There is no such job, run or path.
      content: *error
    Conflict:
      description: The state of the job or the cluster does not allow it. The text says why.
      content: *error
    Refused:
      description: The change of members is not allowed, or the cluster was not made by yacron2 cluster init.
      content: *error
    Unconfirmed:
      description: The agent is stopping, or no majority has confirmed the change of members, which may still take effect.
      content: *error
    Misdirected:
      description: Without tokens, the Host header is a name that is not this agent's.
      content: *error
    TooMany:
      description: Too many wrong tokens came from this client.
      headers: {Retry-After: {description: Seconds to wait., schema: {type: integer}}}
      content: *error
    Unavailable:
      description: The agent is stopping, too many streams are open, or the other nodes cannot be asked.
      content: *error

  schemas:
    Instant: {type: string, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{6})?\+00:00$'}
    InstantOrNull: {type: [string, "null"], pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{6})?\+00:00$'}
    StringOrNull: {type: [string, "null"]}
    NumberOrNull: {type: [number, "null"]}
    Fingerprint: {type: string, pattern: '^v1:[0-9a-f]{64}$'}
    Outcome: {type: string, enum: [success, failure, cancelled, lost, not-yet, skipped], description: "`not-yet` is an attempt of a job with `poll` that is repeated. `skipped` is a run whose condition (`if`) was not met."}
    Parameter:
      type: object
      required: [name, default]
      additionalProperties: false
      properties:
        name: {type: string}
        default: {type: string}
        description: {type: string}
        pattern: {type: string, description: A regular expression for the whole value.}
        from: {type: string, description: The earlier job that supplies the value in a round.}
        required: {type: boolean, description: The job does not start without a value.}
        values: {type: array, description: The only ones that are allowed., items: {type: string}}
    Values:
      type: object
      additionalProperties: false
      properties:
        set: {type: object, additionalProperties: {type: string}, description: The parameters that a user has set.}
        received: {type: object, additionalProperties: {type: string}, description: The parameters that came from earlier jobs.}
        output: {type: object, additionalProperties: {type: string}, description: "What the run wrote to `$YACRON2_OUTPUT`."}
        unknown: {type: array, items: {type: string}, description: "The parameters that were set to secret or large values, which a repeat needs again. `*` stands for all that are not in `set`."}
        bad_source: {type: string, description: "The earlier job that must run again, if the run was refused because of that job's value."}
        missing: {type: string, description: "The parameter that a user must set, if the run was refused because its value is not known."}
    Trigger: {type: string, enum: [schedule, late, retry, reboot, manual, after]}
    Error:
      type: object
      required: [error]
      additionalProperties: false
      properties:
        error: {type: string, minLength: 1}
        code: {type: string, enum: [ran, may_have_run, ask_voter, local_only, changed, unconfirmed], description: "Of some errors: the firing has run, it is not known whether it has, the agent is a confined worker, it has no tokens and does not trust the client, the condition if_unchanged does not hold, or the request may have taken effect although other nodes have not confirmed it."}
    Health:
      type: object
      required: [ok]
      additionalProperties: false
      properties:
        ok: {type: boolean}
        reason: {type: string, description: Why not.}
    JobSetID:
      type: object
      required: [job_set_id, jobs]
      additionalProperties: false
      properties:
        job_set_id: {$ref: "#/components/schemas/Fingerprint"}
        jobs: {type: integer, minimum: 0}
    Node:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: {type: string}
        certificates: {type: array, items: {$ref: "#/components/schemas/Certificate"}}
        disk: {$ref: "#/components/schemas/Disk"}
        log_blocked: {type: boolean, description: The log or the forwarded output of jobs cannot be written at present.}
        too_many_host_jobs: {type: boolean, description: "The agent has reached its limit for the hosts' own jobs, so further ones are unknown to it."}
        unfolded: {type: boolean, description: "The agent has `onProblem`, but not `onProblem.fold`."}
        alerts_differ: {type: string, description: "How the voters' settings for alerts differ. It is set before the difference becomes a problem."}
        overridden: {type: array, description: "The sections of the host's own files that the applied files replace.", items: {type: string}}
        no_alerts: {type: string, description: "Why problems are not sent to anyone. Absent if a node sends them, and on a confined worker."}
        undelivered: {type: array, items: {$ref: "#/components/schemas/Undelivered"}}
    Undelivered:
      type: object
      description: The newest lost report of a receiver that has taken none since. It is listed for a day, or until a restart.
      required: [at, hook, reporter, error]
      additionalProperties: false
      properties:
        at: {$ref: "#/components/schemas/Instant"}
        job: {type: string}
        hook: {type: string}
        route: {type: string, description: The route of onProblem that contains the receiver. Absent for all other receivers.}
        reporter: {type: string}
        error: {type: string}
    JobFile:
      type: object
      required: [name, size, sha256]
      additionalProperties: false
      properties:
        name: {type: string, description: Relative to the configuration directory.}
        size: {type: integer, description: In bytes.}
        sha256: {type: string}
        script: {type: boolean, description: The job runs this file.}
        content: {type: string, description: "In base64. Only in the response about one file."}
    Certificate:
      type: object
      required: [use, expires]
      additionalProperties: false
      properties:
        use: {type: string, enum: [cluster, cluster_ca, web]}
        renew_at: {$ref: "#/components/schemas/Instant"}
        expires: {$ref: "#/components/schemas/Instant"}
    Disk:
      type: object
      description: Absent if the agent runs in memory.
      required: [used_bytes, limit_bytes, free_bytes, nearly_full]
      additionalProperties: false
      properties:
        used_bytes: {type: integer, description: By records and output.}
        limit_bytes: {type: integer}
        free_bytes: {type: integer, description: On the file system.}
        output_error: {type: string, description: Why the output of a recent run could not be stored.}
        nearly_full: {type: boolean, description: No more output is stored.}
        error: {type: string, description: Why records cannot be written.}
    ActionPage:
      type: object
      required: [actions]
      additionalProperties: false
      properties:
        actions: {type: array, items: {$ref: "#/components/schemas/Action"}}
        next_cursor: {type: string, description: Absent on the last page.}
    Action:
      type: object
      required: [at, action, node]
      additionalProperties: false
      properties:
        at: {$ref: "#/components/schemas/Instant"}
        action: {type: string, description: "A verb: start, cancel, pause, resume, approve, reject, reload, or another one."}
        node: {type: string, description: Through which it was done.}
        job: {type: string}
        match: {type: string, description: The job name pattern of a pause.}
        labels: {$ref: "#/components/schemas/Labels", description: Narrows match to the jobs that have these labels.}
        target: {type: string, description: The node that was acted on.}
        who: {type: string, description: "The name of the token or of the proxy's user, or else the account on a unix socket."}
        auth: {type: string, enum: [token, proxy, socket]}
        address: {type: string, description: "The client's IP address, or its account if it has used a token on a unix socket."}
        via: {type: string, description: "The kind of client, or the trigger of a reload. Not verified."}
        claimed: {type: string, description: The name that the client has sent. Not verified.}
        run_id: {type: string}
        firing: {$ref: "#/components/schemas/Instant"}
        detail: {type: string}
        added: {type: array, items: {type: string}, description: "Jobs, for a reload."}
        changed: {type: array, items: {type: string}}
        removed: {type: array, items: {type: string}}
    Audit:
      type: object
      required: [node, from, to, jobs]
      additionalProperties: false
      properties:
        node: {type: string, description: Whose records were read.}
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        jobs: {type: array, items: {$ref: "#/components/schemas/JobAudit"}}
        not_judged: {type: array, items: {$ref: "#/components/schemas/AuditPeriod"}, description: For any job.}
    AuditProgress:
      type: object
      required: [done, total, records]
      additionalProperties: false
      properties:
        done: {type: integer, description: The jobs that were audited. A job counts once for each node that decides its own firings.}
        total: {type: integer, description: Zero while the audit waits for another audit or reads the schedules.}
        records: {type: integer, description: The records that were read.}
    AuditEnd:
      type: object
      additionalProperties: false
      properties:
        audit: {$ref: "#/components/schemas/Audit"}
        error: {type: string}
    JobAudit:
      type: object
      required: [name, due, ran, unknown, unaccounted, ran_twice]
      additionalProperties: false
      properties:
        name: {type: string}
        due: {type: integer, description: "The sum of ran, skipped, missed, unknown and unaccounted."}
        ran: {type: integer}
        skipped: {type: object, additionalProperties: {type: integer}, description: By cause.}
        missed: {type: object, additionalProperties: {type: integer}, description: By cause.}
        unknown: {type: integer, description: Recorded as lost or fenced.}
        unaccounted: {type: integer, description: Without a record.}
        ran_twice: {type: integer, description: Attempts of Leader firings with more than one run.}
        findings: {type: array, items: {$ref: "#/components/schemas/AuditFinding"}, description: At most 100.}
        not_judged: {type: array, items: {$ref: "#/components/schemas/AuditPeriod"}, description: At most 100. Not part of due.}
    AuditFinding:
      type: object
      required: [kind, first, last, count]
      additionalProperties: false
      properties:
        kind: {type: string, enum: [unaccounted, ran-twice]}
        first: {$ref: "#/components/schemas/Instant"}
        last: {$ref: "#/components/schemas/Instant"}
        count: {type: integer}
        node: {type: string, description: Of a job that each node runs by itself.}
        runs: {type: array, items: {type: string}, description: The IDs of the runs.}
    OrderRequest:
      type: object
      required: [kind, work]
      additionalProperties: false
      properties:
        id: {type: string, pattern: '^[A-Za-z0-9-]{0,64}$', description: A random ID lets the client find the order if the answer is lost.}
        kind: {$ref: "#/components/schemas/OrderKind"}
        work: {type: array, items: {$ref: "#/components/schemas/OrderWork"}}
        lost: {type: boolean, description: As in the request for the plan. Only for a repair.}
        paused: {type: boolean, description: As in the request for the plan. Only for a repair.}
        dismissals:
          type: array
          description: Those of a plan with latest, with a note. Each is stored once the firing of its job is repaired.
          items: {$ref: "#/components/schemas/Dismissal"}
        again: {type: boolean, description: Run the firings even if they have run. Not for a repair.}
    OrderKind:
      type: string
      enum: [repair, backfill, rounds]
      description: >
        A repair carries out a plan, for 16 jobs at a time. A backfill runs past firings one after the other. The kind rounds
        does the same for all first jobs of a chain, and waits for each whole round.
    OrderWork:
      type: object
      required: [job, firings]
      additionalProperties: false
      properties:
        job: {type: string}
        host: {type: string, description: "For a repair, as in the plan. Otherwise the node on which to start the job."}
        steps: {type: array, items: {type: string}, description: As in the plan. Only for a repair.}
        firings: {type: array, items: {$ref: "#/components/schemas/OrderFiring"}}
        parameters: {type: object, additionalProperties: {type: string}, description: "Not for a repair. An order with a secret value is not continued after a restart."}
    OrderFiring:
      type: object
      required: [firing]
      additionalProperties: false
      properties:
        firing: {$ref: "#/components/schemas/Instant"}
        run_ids: {type: array, items: {type: string}, description: "As in the plan. If any other run of the firing has failed, the order does not start it."}
    OrderList:
      type: object
      required: [orders]
      additionalProperties: false
      properties:
        orders: {type: array, items: {$ref: "#/components/schemas/Order"}}
        not_asked: {type: array, items: {type: string}, description: The nodes that may have further orders.}
    Order:
      type: object
      description: An order, as far as it concerns the selected jobs that the token may see.
      required: [id, node, kind, by, state, created_at, jobs, job_count, total, ended, done]
      additionalProperties: false
      properties:
        id: {type: string}
        node: {type: string, description: The node that carries it out.}
        kind: {$ref: "#/components/schemas/OrderKind"}
        by: {type: string, description: "The author, in words."}
        state: {type: string, enum: [running, finished, stopped, given-up], description: "A finished order can have failures. An order is given up if the agent does not continue it after a restart."}
        created_at: {$ref: "#/components/schemas/Instant"}
        ended_at: {$ref: "#/components/schemas/Instant"}
        jobs: {type: array, items: {type: string}, description: The first 20 jobs.}
        job_count: {type: integer, description: A job counts once for each host.}
        total: {type: integer, description: The number of firings.}
        ended: {type: integer, description: The firings that have a result.}
        done: {type: integer, description: The firings that need nothing more.}
        waiting: {type: array, items: {$ref: "#/components/schemas/OrderWait"}}
        reason: {type: string, description: "Why it was given up, or who has stopped it."}
        command: {type: string, description: The command that finishes the work which an ended order has left.}
        reported: {type: boolean, description: "It has left work without its author having seen that, so onProblem reports it."}
        results: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/OrderResult"}}
        next: {type: integer, description: The value of the parameter after that continues the results.}
    OrderWait:
      type: object
      description: Says why a job of an order has made no progress for a few seconds.
      required: [job, firing, reason]
      additionalProperties: false
      properties:
        job: {type: string}
        host: {type: string}
        firing: {$ref: "#/components/schemas/Instant"}
        reason: {type: string}
    OrderResult:
      type: object
      description: A token that is limited to some jobs gets reason, start and run only if the author's token had the same limit.
      required: [job, firing, result]
      additionalProperties: false
      properties:
        job: {type: string, description: "As in the request, even after a rename."}
        host: {type: string}
        firing: {$ref: "#/components/schemas/Instant"}
        result:
          type: string
          description: >
            The good results are repaired, not-needed (a later success has made it unnecessary), dismissed, succeeded and
            has-run. The others are passed-over (the firing had run, and needs a repair), failed, left and not-tried. Later
            versions may add values.
        reason: {type: string}
        start: {$ref: "#/components/schemas/Start"}
        run: {$ref: "#/components/schemas/Run"}
        is_dismissal: {type: boolean, description: "The result is that of a dismissal, and firing is its newest firing."}
    RepairPlan:
      type: object
      required: [work]
      additionalProperties: false
      properties:
        work: {type: array, description: "By job, host and first firing.", items: {$ref: "#/components/schemas/RepairWork"}}
        dismissals: {type: array, description: What dismisses all work that is dismissible., items: {$ref: "#/components/schemas/Dismissal"}}
        dismissed: {type: boolean, description: The plan leaves out something because it was dismissed.}
        latest: {type: boolean, description: The agent has applied the parameter latest.}
        gaps: {type: array, description: The periods in which the agent may have overlooked failures., items: {$ref: "#/components/schemas/AuditPeriod"}}
        notes: {type: array, items: {type: string}}
    RepairWork:
      type: object
      description: The firings of a job, or the rounds of a chain, for which the plan is the same.
      required: [job, state, action, count, first, last]
      additionalProperties: false
      properties:
        job: {type: string, description: "For a chain, its first job."}
        host: {type: string, description: Set if each host of a cluster runs the job for itself.}
        state:
          type: string
          description: Only ready work is repaired. Later versions may add states.
          enum: [ready, needs-lost, needs-paused, needs-host, needs-user, needs-access, no-records, in-progress, repeating, approval, cancelled, rejected, paused, disabled, unscheduled, manual, earlier]
        action: {type: string, description: In words.}
        reason: {type: string, description: Why the firings are not repaired.}
        steps: {type: array, description: The jobs at which the repair begins., items: {type: string}}
        count: {type: integer}
        more: {type: boolean, description: "Further firings follow, because a plan has at most 1,000 for each job and state."}
        first: {$ref: "#/components/schemas/Instant"}
        last: {$ref: "#/components/schemas/InstantOrNull"}
        dismissible: {type: boolean}
        firings:
          type: array
          description: Oldest first. Only the states ready and repeating have them.
          items:
            title: RepairFiring
            type: object
            required: [firing, fingerprint]
            additionalProperties: false
            properties:
              firing: {$ref: "#/components/schemas/Instant"}
              run_ids: {type: array, description: The runs that have failed. Absent for a missed firing., items: {type: string}}
              fingerprint: {type: string, description: Identifies what the agent knew about the firing. It is valid for ten minutes.}
    StandingName:
      type: string
      description: Whether the work of a firing is done. With `unknown`, it may have been done.
      enum: [pending, done, undone, unknown, not-needed]
    Remedy:
      type: object
      description: The command as data. The fields are the options of that command.
      required: [action]
      additionalProperties: false
      properties:
        action:
          type: string
          description: A command of yacron2. `dismiss` stands for `repair -dismiss`. Later versions may add actions.
          enum: [repair, dismiss, run, chain run, chain retry, chain approve, cancel, resume, reload, why, chain show, job history, job logs]
        job: {type: string}
        node: {type: string}
        at: {$ref: "#/components/schemas/Instant", description: One firing or round.}
        from: {$ref: "#/components/schemas/Instant", description: The first firing of a period.}
        to: {$ref: "#/components/schemas/Instant", description: Absent if the period has no end.}
        again: {type: boolean}
        lost: {type: boolean, description: "Include work that may have been done. With `cancel`, give up a run whose node does not answer."}
        steps: {type: array, items: {type: string}, description: The jobs at which a round continues.}
        set: {type: array, items: {type: string}, description: "Parameters as NAME=VALUE, or as NAME if the user must supply the value."}
        run_id: {type: string}
    FiringResults:
      type: object
      required: [name, results]
      additionalProperties: false
      properties:
        name: {type: string}
        results: {type: array, description: "By firing or start, oldest first. Results that are dated in the future come first.", items: {$ref: "#/components/schemas/FiringResult"}}
        truncated: {type: boolean, description: "The period has too many records, so the oldest were omitted."}
        next_cursor: {type: string, description: Selects the next older page. Absent on the last page.}
    UndoneFirings:
      type: object
      required: [name, standings]
      additionalProperties: false
      properties:
        name: {type: string}
        standings:
          type: array
          description: Oldest first, without the firings that a person has paused or cancelled. The period of an entry can include firings that are done.
          items: {$ref: "#/components/schemas/Standing"}
        truncated: {type: boolean, description: "The job has more than 10,000 failures or skips, so older firings may be undone too."}
    FiringResult:
      type: object
      description: >-
        One firing, consecutive firings that did not run for the same reason, or a start without a firing. If each host has its own
        firings, each host has its own results.
      required: [at, count, result]
      additionalProperties: false
      properties:
        first: {$ref: "#/components/schemas/Instant", description: The oldest firing. Absent for a start without a firing.}
        last: {$ref: "#/components/schemas/Instant", description: The newest firing.}
        at: {$ref: "#/components/schemas/Instant", description: "The newest firing, or the time of a start without a firing."}
        count: {type: integer, minimum: 1}
        result:
          type: string
          description: With `no-record`, the firing was left to a node whose record has not arrived.
          enum: [success, failure, cancelled, lost, not-yet, running, missed, skipped, pending, denied, abandoned, retired, no-record]
        node: {type: string}
        code: {type: string, description: "Why the firing was missed or skipped, such as `condition` if the job's `if` was not met."}
        reason: {type: string, description: The same in words.}
        runs: {type: array, description: "The finished attempts and repeats, oldest first.", items: {$ref: "#/components/schemas/Run"}}
        running: {type: array, description: With scope=cluster., items: {$ref: "#/components/schemas/RunningRun"}}
        standing: {$ref: "#/components/schemas/StandingName", description: "Absent without a firing, and if the node lacks the records to decide it."}
        standing_reason: {type: string, description: "Explains the standings `not-needed` and `unknown`, unless a dismissal has settled the firing."}
        dismissal: {$ref: "#/components/schemas/Dismissal"}
        problem: {type: boolean, description: The firings are an open problem.}
        advice: {type: string, description: The text to show before the command.}
        command: {type: string, description: The command line that settles only these firings. Absent if nothing is left to do for this job.}
        remedy: {$ref: "#/components/schemas/Remedy"}
    Standing:
      type: object
      description: One firing of a job, or consecutive firings with the same fate.
      required: [first, last, count, standing]
      additionalProperties: false
      properties:
        first: {$ref: "#/components/schemas/Instant"}
        last: {$ref: "#/components/schemas/Instant"}
        count: {type: integer}
        standing: {$ref: "#/components/schemas/StandingName"}
        reason: {type: string}
        node: {type: string, description: Set if each host of a cluster has its own firings.}
        problem: {type: boolean, description: The firings are an open problem.}
        run_id: {type: string, description: The newest attempt with the firing's own values.}
        dismissal: {$ref: "#/components/schemas/Dismissal"}
    Dismissal:
      type: object
      required: [job, up_to]
      additionalProperties: false
      properties:
        job: {type: string}
        host: {type: string}
        first: {$ref: "#/components/schemas/Instant", description: The oldest firing. Absent if only manual runs are dismissed.}
        last: {$ref: "#/components/schemas/Instant", description: The newest firing.}
        up_to: {$ref: "#/components/schemas/Instant", description: The time of the newest dismissed result. Later failures are reported as usual.}
        manual: {type: boolean, description: Runs without a firing are included.}
        paused: {type: boolean, description: Firings that a pause has skipped are included.}
        note: {type: string, maxLength: 500}
        by: {type: string, description: The agent sets it.}
        at: {$ref: "#/components/schemas/Instant", description: The agent sets it.}
    AuditPeriod:
      type: object
      required: [from, to, reason]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        count: {type: integer, description: Of the firings without a record.}
        node: {type: string}
        reason: {type: string}
    Problem:
      type: object
      required: [message]
      additionalProperties: false
      properties:
        file: {type: string}
        line: {type: integer, minimum: 1}
        column: {type: integer, minimum: 1}
        job: {type: string}
        key: {type: string}
        message: {type: string}
        hint: {type: string}
        source: {type: string, description: "The line, with possible secrets masked."}
        ignored: {type: boolean, description: "A crontab, an entry or a setting is not in effect because of this warning."}
    Bundle:
      type: object
      required: [statement, signature]
      additionalProperties: false
      properties:
        statement:
          type: string
          description: >-
            A JSON object with `cluster`, `version`, `previous` (the hash of the version before), `content` (the SHA-256
            of the archive), `time`, `deadline` (at most ten minutes later) and optionally `note` and `dry_run`.
        signature: {type: string, description: "Of the statement, as `ssh-keygen -Y sign -n yacron2-apply` writes it."}
        content: {type: string, description: "A tar archive of regular files with gzip, in base64. Optional if a kept version has the same."}
        replace_project: {type: boolean, description: "In a request: replace the jobs of another `project`."}
    ApplyResult:
      type: object
      required: [applied, version, nodes]
      additionalProperties: false
      properties:
        applied: {type: boolean}
        passed: {type: boolean, description: No node has rejected the version.}
        version: {type: integer}
        nodes: {type: array, items: {$ref: "#/components/schemas/ApplyNode"}}
    ApplyNode:
      type: object
      required: [node, version]
      additionalProperties: false
      properties:
        node: {type: string}
        version: {type: integer, description: In effect; 0 if none or unknown.}
        unreachable: {type: boolean}
        confined: {type: boolean, description: "It is a confined worker, which cannot reject a version."}
        behind: {type: boolean, description: It is not known to run the newest version.}
        error: {type: string, description: "Why it does not, or why it rejects a new one."}
        job_set_id: {$ref: "#/components/schemas/Fingerprint"}
        errors: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        warnings: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    ConfigStatus:
      type: object
      required: [state, trigger, at, loaded_at, job_set_id, jobs, reloads, failures, errors, warnings]
      additionalProperties: false
      properties:
        state: {type: string, enum: [loaded, failed]}
        settings_loaded: {type: boolean, description: "Only the applied jobs have failed: the host's other settings took effect."}
        failed_on: {type: array, items: {type: string}, description: "With scope=cluster on gossip: the other nodes whose last load has failed."}
        trigger: {type: string, enum: [start, signal, api, file, check, apply]}
        by: {type: string, description: "Who requested it through the API."}
        at: {$ref: "#/components/schemas/Instant"}
        loaded_at: {$ref: "#/components/schemas/Instant"}
        job_set_id: {$ref: "#/components/schemas/Fingerprint"}
        jobs: {type: integer, minimum: 0}
        reloads: {type: integer, minimum: 0}
        failures: {type: integer, minimum: 0}
        errors: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        warnings: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    JobStatus:
      type: object
      required: [job, status]
      additionalProperties: false
      properties:
        job: {type: string}
        status: {type: string, enum: [running, disabled, scheduled]}
        pid: {type: array, items: {type: integer}, description: While running only.}
        scheduled_in:
          type: [number, string, "null"]
          description: While scheduled only. Seconds, or the text @reboot; null if it never fires.
        paused: {$ref: "#/components/schemas/Pause"}
    Pause:
      type: object
      required: [since, until, note, by]
      additionalProperties: false
      properties:
        since: {$ref: "#/components/schemas/Instant"}
        until: {$ref: "#/components/schemas/InstantOrNull"}
        note: {$ref: "#/components/schemas/StringOrNull"}
        by: {$ref: "#/components/schemas/StringOrNull"}
        warning: {type: string, description: The pause is in effect but was not stored. Only in the answer to a new pause.}
        everywhere: {type: boolean, description: It applies to all nodes of the cluster.}
        match: {type: string, description: It applies to all jobs whose names match this pattern.}
        labels: {$ref: "#/components/schemas/Labels", description: Narrows match to the jobs that have these labels.}
        node: {type: string, description: The node that has the pause. Only in paused_on.}
    JobHealth:
      type: object
      description: The agent's judgement of a job in the whole cluster; with scope=cluster.
      additionalProperties: false
      properties:
        withheld:
          type: array
          description: The confined workers that do not get the job, although they match its nodes.
          items:
            type: object
            required: [nodes, reason]
            additionalProperties: false
            properties:
              nodes: {type: array, minItems: 1, items: {type: string}}
              reason: {type: string}
        runs_on: {type: array, minItems: 1, description: The nodes that would run a firing that was due now., items: {type: string}}
        conditions:
          type: array
          minItems: 1
          description: What an operator should know, the worst first.
          items:
            title: Condition
            type: object
            required: [kind, detail, advice, command]
            additionalProperties: false
            properties:
              kind: {type: string, enum: [stopped, failing, missed, overdue, long-running, approval, paused, node-pause, blocked, waiting, skipped]}
              until: {$ref: "#/components/schemas/Instant", description: "For `waiting`, the deadline of the polling. For the code `interrupted`, when `lostAfter` gives the run up."}
              failures: {type: integer, description: "For a failed run, how many runs have failed since the last success."}
              since: {$ref: "#/components/schemas/Instant", description: The oldest firing of these runs.}
              undone:
                title: Undone
                type: object
                description: The firings that the condition covers.
                required: [first, last, count]
                additionalProperties: false
                properties:
                  first: {$ref: "#/components/schemas/Instant"}
                  last: {$ref: "#/components/schemas/Instant"}
                  count: {type: integer}
                  in_doubt: {type: boolean, description: Some of the work may have been done.}
              remedy: {$ref: "#/components/schemas/Remedy"}
              rerun:
                title: Rerun
                type: object
                description: Describes the command, if it runs past firings again.
                required: [firing]
                additionalProperties: false
                properties:
                  firing: {$ref: "#/components/schemas/Instant", description: "The firing or round; the newest if there are several."}
                  first: {$ref: "#/components/schemas/Instant", description: "The oldest firing, if there are several."}
                  again: {type: boolean, description: "The firing has run, or may have run."}
                  from: {type: array, items: {type: string}, description: "The jobs at which the repeat begins, if it does not begin at the failed jobs."}
                  missing: {type: array, items: {type: string}, description: The parameters whose values the user must supply.}
              blocked_by: {type: string, description: "For the kind `blocked`: the earlier job that has a problem, unless the token may not see that job."}
              silenced: {type: boolean, description: Silences cover the problem on all affected nodes.}
              alert_at: {$ref: "#/components/schemas/Instant", description: As in a problem.}
              detail: {type: string}
              at: {$ref: "#/components/schemas/Instant"}
              advice: {type: string, description: The words that introduce the command.}
              command: {type: string, description: The command line that ends the condition.}
              code: {type: string, description: "The cause of a problem, for programs. With `cleanup`, the job's `finally` has failed or has not run. With `skipped`, its `if` has skipped it for longer than its `alertAfter`."}
              node: {type: string, description: The node that it is about.}
              run_id: {type: string, description: The run that has caused it.}
              error_line: {type: string, description: The line of that run's error output that explains the failure.}
              group: {type: string, description: As in a problem. Absent if the condition covers hosts with different errors.}
              blocks: {type: array, description: The nearest 20 steps that need the job's success., items: {type: string}}
    GroupedJobs:
      type: object
      required: [jobs, groups]
      additionalProperties: false
      properties:
        jobs: {type: array, description: "All jobs, except the jobs of a group that are on another node and have no condition.", items: {$ref: "#/components/schemas/Job"}}
        groups: {type: array, items: {$ref: "#/components/schemas/JobGroup"}}
    JobGroup:
      type: object
      description: The Local jobs and crontab entries that six or more hosts have under one name.
      required: [name, hosts, sample, running]
      additionalProperties: false
      properties:
        name: {type: string}
        hosts: {type: array, items: {type: string}}
        sample: {$ref: "#/components/schemas/Job"}
        schedules_differ: {type: boolean}
        running: {type: integer, description: On how many hosts.}

    Overview:
      type: object
      required: [jobs, running]
      additionalProperties: false
      properties:
        jobs: {type: integer}
        running: {type: integer}
        notable: {type: array, description: The jobs with a condition. Their history is empty., items: {$ref: "#/components/schemas/Job"}}
        chained: {type: array, description: The names of the notable jobs that are part of a chain., items: {type: string}}

    OpenProblem:
      type: object
      required: [key, kind, code, cause]
      additionalProperties: false
      properties:
        key: {type: string, description: "Identifies the problem on all nodes, for as long as it lasts."}
        kind: {type: string, enum: [stopped, failing, missed, overdue, long-running, trouble]}
        code: {type: string, description: "The cause, for programs, such as `failure`, `cleanup` or `skipped`. Later versions may add codes."}
        job: {type: string, description: Absent for a trouble.}
        jobs: {type: array, description: "The steps after the job, or the affected jobs of a host.", items: {type: string}}
        node: {type: string}
        since: {$ref: "#/components/schemas/Instant"}
        cause: {type: string}
        run_id: {type: string, description: The run that has caused it.}
        first_lines: {type: array, description: 'The beginning of that run''s error output, if last_lines does not contain all of it. Ends with "…" if lines are left out between the two.', items: {type: string}}
        last_lines: {type: array, description: The end of that run's error output., items: {type: string}}
        repair: {type: string}
        group: {type: string, description: "Equal for the problems of different hosts that have the same error. The value has no other meaning, and can change with the agent's version."}
        self_reported: {type: boolean, description: The node says this about itself.}
        retry_ahead: {type: boolean, description: Another attempt follows the failure.}
        tolerated: {type: boolean, description: The failures are within `sla.maxConsecutiveFailures`.}
        drained: {type: boolean, description: The firing was missed while its node was drained.}
        silenced: {type: boolean, description: A silence covers the problem.}
        alert_at: {$ref: "#/components/schemas/Instant", description: "When the problem will be sent. Present only while the job's `alertAfter` delays it."}
    Labels:
      type: object
      description: "Labels by key. Keys match [a-z][a-z0-9_]*."
      maxProperties: 16
      additionalProperties: {type: string, minLength: 1, maxLength: 63}
    Silence:
      type: object
      required: [since, until]
      additionalProperties: false
      properties:
        match: {type: string, description: A job name pattern. Each * stands for any text.}
        labels: {$ref: "#/components/schemas/Labels", description: Narrows match to the jobs that have these labels.}
        node: {type: string, description: "Limits match to one host. Without match, the silence covers the host's own problems and jobs."}
        since: {$ref: "#/components/schemas/Instant"}
        until: {$ref: "#/components/schemas/Instant"}
        note: {type: string}
        by: {type: string}
    PlannedPeriod:
      type: object
      description: A pause or a silence that begins at a later time. A pause has job or match. A silence has match, node or both.
      required: [kind, from]
      additionalProperties: false
      properties:
        kind: {type: string, enum: [pause, silence]}
        job: {type: string}
        match: {type: string, description: A job name pattern. Each * stands for any text.}
        labels: {$ref: "#/components/schemas/Labels", description: "As in Silence. With labels, the default of match is *."}
        node: {type: string, description: As in Silence.}
        from: {$ref: "#/components/schemas/Instant", description: "At most 90 days ahead, in whole seconds."}
        until: {$ref: "#/components/schemas/Instant", description: "At most 30 days later for a pause, and 90 for a silence. Always present in answers."}
        note: {type: string, maxLength: 500}
        by: {type: string, maxLength: 100, description: The token's name by default.}
        begun: {type: boolean, description: Set by the agent if the period is in effect.}
    PlannedResult:
      type: object
      additionalProperties: false
      properties:
        period: {$ref: "#/components/schemas/PlannedPeriod"}
        unreached: {type: array, description: The nodes that apply the change when they reconnect., items: {type: string}}
        warning: {type: string, description: Why the change may be lost or ignored.}
    SilenceRequest:
      type: object
      description: "Needs at least one of match, labels and node, as in Silence."
      additionalProperties: false
      properties:
        match: {type: string, maxLength: 256}
        labels: {$ref: "#/components/schemas/Labels", description: "As in Silence. With labels, the default of match is *."}
        node: {type: string, maxLength: 256}
        seconds: {type: number, minimum: 1, maximum: 7776000, description: The length; one hour by default.}
        until: {$ref: "#/components/schemas/Instant", description: "The exact end, instead of seconds, within the next 90 days."}
        note: {type: string, maxLength: 500}
        by: {type: string, maxLength: 100, description: The author; the name of the token by default.}
    UnsilenceRequest:
      type: object
      additionalProperties: false
      properties:
        match: {type: string, maxLength: 256}
        labels: {$ref: "#/components/schemas/Labels", description: "As in Silence. With labels, the default of match is *."}
        node: {type: string, maxLength: 256}
    SilenceResult:
      type: object
      additionalProperties: false
      properties:
        silence: {$ref: "#/components/schemas/Silence"}
        unreached: {type: array, description: Nodes that have not received the change. They apply it when they reconnect., items: {type: string}}
        warning: {type: string, description: "The change is in effect, but could not be stored."}
    ClusterPause:
      type: object
      required: [unreached]
      additionalProperties: false
      properties:
        pause: {$ref: "#/components/schemas/Pause"}
        unreached: {type: array, description: Nodes that have not received the change. They apply it when they reconnect., items: {type: string}}
        warning: {type: string, description: "Set if the change is in effect, but the connected node could not store it."}
    PauseProgress:
      type: object
      required: [idle, until]
      additionalProperties: false
      properties:
        idle: {type: boolean, description: "Every node that may run the jobs has the pause, and no run is granted or in progress."}
        until: {$ref: "#/components/schemas/Instant"}
        running:
          type: array
          description: The jobs that are running, or will start despite the pause.
          items:
            title: JobOnNode
            type: object
            required: [job, node]
            additionalProperties: false
            properties:
              job: {type: string}
              node: {type: string}
        unconfirmed:
          type: array
          description: The nodes that may lack the pause, or whose runs are not known.
          items:
            title: UnconfirmedNode
            type: object
            required: [node, reason]
            additionalProperties: false
            properties:
              node: {type: string}
              reason: {type: string}
    ReportAnswer:
      type: object
      required: [hook, reporter, delivered, answer]
      additionalProperties: false
      properties:
        hook: {type: string, description: "As in the configuration, such as onFailure."}
        route: {type: string, description: The route of onProblem that contains the receiver. Absent for all other receivers.}
        reporter: {type: string, description: "As in the configuration, such as mail."}
        delivered: {type: boolean, description: The receiver has accepted the test.}
        answer: {type: string, description: "Of the receiver, or why the test did not arrive."}
        node: {type: string, description: The node that has sent the test. Absent without a cluster.}
        untested: {type: string, description: "Says which nodes would send the real report, but could not be asked."}
    Start:
      type: object
      required: [state]
      additionalProperties: false
      properties:
        state: {type: string, enum: [started, waiting, failed]}
        run_id: {type: string, description: Of the run in the history; absent if concurrencyPolicy prevented it.}
        reason: {type: string, description: Why it waits or did not start.}
        code: {type: string, enum: [running, unsettled, excluded, refused, changed], description: "Of some failures: Forbid prevents the start, the cluster did not confirm the request, the job may not run on that node, or that node accepts no requests from other nodes."}
        node: {type: string, description: Where it runs.}
        firing: {$ref: "#/components/schemas/Instant"}
        together: {type: boolean, description: The jobs in the parameter with are repeated too.}
    FoundLine:
      type: object
      required: [job, run_id, node, stream, line]
      additionalProperties: false
      properties:
        job: {type: string}
        run_id: {type: string}
        node: {type: string}
        stream: {type: string, enum: [stdout, stderr]}
        line: {type: string}
        partial: {type: boolean}
        shortened: {type: boolean, description: Only a part of a long line is stored.}
        at: {$ref: "#/components/schemas/Instant"}
    SearchResult:
      type: object
      required: [found]
      additionalProperties: false
      properties:
        found: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/FoundLine"}}
        omissions: {type: array, description: "Sentences that say which output was not searched, although the request covers it.", items: {type: string}}
        more: {type: boolean, description: Older lines match too. Only with the parameter lines.}
    DecisionRequest:
      type: object
      required: [decision]
      additionalProperties: false
      properties:
        decision: {type: string, enum: [approve, reject]}
        reason: {type: string, maxLength: 500, description: "Why, for people."}
        by: {type: string, maxLength: 100, description: "Who; the name of the token by default."}
        firing: {type: string, format: date-time, description: The round; the oldest that waits by default.}
        again: {type: boolean, description: "Replace a rejection, or a decision that was lost with its node."}
        if_unchanged: {type: string, description: "The fingerprint of the step. If the step now has a different one, the answer is 409 with the code changed."}
    StartRequest:
      type: object
      additionalProperties: false
      properties:
        parameters: {type: object, description: Values by name., additionalProperties: {type: string}}
    PauseRequest:
      type: object
      additionalProperties: false
      properties:
        seconds: {type: number, minimum: 1, maximum: 2592000, default: 3600}
        until: {$ref: "#/components/schemas/Instant", description: "The exact end, instead of seconds, within the next 30 days. A firing at that instant runs."}
        note: {type: string, maxLength: 500, description: "Why, for people."}
        by: {type: string, maxLength: 100, description: "Who; the name of the token by default."}
    Run:
      type: object
      required: [outcome, exit_code, started_at, finished_at, duration, fail_reason]
      additionalProperties: false
      properties:
        outcome: {$ref: "#/components/schemas/Outcome"}
        exit_code: {type: [integer, "null"], description: "-N for signal N, 127 or 126 if it could not be started, -100 after a time-out."}
        started_at: {$ref: "#/components/schemas/InstantOrNull"}
        finished_at: {$ref: "#/components/schemas/Instant"}
        duration: {type: [number, "null"], description: "Null if it was not started, or if unknown."}
        fail_reason: {$ref: "#/components/schemas/StringOrNull"}
        cause: {type: string, description: "Why it did not succeed, in words for people. The wording may change."}
        run_id: {type: string}
        firing: {$ref: "#/components/schemas/Instant"}
        trigger: {$ref: "#/components/schemas/Trigger"}
        attempt: {type: integer, minimum: 1}
        node: {type: string}
        by: {type: string, description: Who asked for a manual start.}
        key: {type: string, description: "The key of the start request, or the ID of the order that has started the run."}
        notes: {type: array, items: {type: string}}
        retry_at: {$ref: "#/components/schemas/Instant"}
        version: {type: integer, minimum: 1, description: Of the applied files that defined the job.}
        values: {$ref: "#/components/schemas/Values"}
        poll_until: {$ref: "#/components/schemas/Instant", description: "Set if the job is polled again: the deadline of the polling."}
        checksum: {type: string, description: "The `checksum` of the job when the run started. Absent if it is not known."}
        cleanup_failure: {type: string, description: "Why the job's `finally` has failed or has not run. It does not affect `outcome`."}
        trial: {type: boolean, description: "The run had values other than those of its firing, or is a step that such a run has started. It does not count as the result of the job."}
        cpu_seconds: {type: number, minimum: 0, description: Processor time in user and system mode.}
        max_rss_bytes: {type: integer, minimum: 0, description: Peak memory of any single process of the run.}
        out_of_memory: {type: boolean, description: "The run failed, and the kernel killed one of its processes for lack of memory, usually because of memoryLimit."}
        error_line: {type: string, description: The line of a failed run's output that explains the failure.}
        output_lines: {type: integer, minimum: 1, description: How many lines were captured. Absent if none were or if that is not known.}
    RunRecord:
      type: object
      required: [job, status, time]
      additionalProperties: false
      properties:
        job: {type: string}
        status: {type: string, enum: [success, failure, cancelled, lost, not-yet, skipped, missed, running]}
        time: {$ref: "#/components/schemas/Instant"}
        run: {$ref: "#/components/schemas/Run"}
        missed: {$ref: "#/components/schemas/Missed"}
        running: {$ref: "#/components/schemas/RunningRun"}
    RunPage:
      type: object
      required: [runs, complete_since]
      additionalProperties: false
      properties:
        runs: {type: array, description: "Ordered by time: the start of a run, or when a missed firing was due.", items: {$ref: "#/components/schemas/RunRecord"}}
        next_cursor: {type: string, description: Absent on the last page.}
        complete_since: {$ref: "#/components/schemas/Instant"}
        gaps: {type: array, description: Later periods for which this node may lack records., items: {$ref: "#/components/schemas/Gap"}}
        catching_up: {type: boolean, description: This node is still copying older records.}
    Gap:
      type: object
      required: [from, to]
      additionalProperties: false
      properties:
        node: {type: string, description: "Whose records may be missing; absent: any node's."}
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
    RunTotals:
      type: object
      required: [totals, complete_since]
      additionalProperties: false
      properties:
        totals: {type: array, items: {$ref: "#/components/schemas/RunTotal"}}
        omitted: {type: array, items: {type: string}, description: "Shared jobs whose totals exclude runs of a Local job with the same name. The parameter node includes these runs."}
        complete_since: {$ref: "#/components/schemas/Instant"}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        catching_up: {type: boolean}
    RunTotal:
      type: object
      required: [name, runs, success, failure, cancelled, lost, missed, median_duration, max_duration]
      additionalProperties: false
      properties:
        name: {type: string, description: The job or the node.}
        runs: {type: integer, description: Each attempt counts. Missed firings do not.}
        success: {type: integer}
        failure: {type: integer}
        cancelled: {type: integer}
        lost: {type: integer}
        missed: {type: integer}
        median_duration: {$ref: "#/components/schemas/NumberOrNull"}
        max_duration: {$ref: "#/components/schemas/NumberOrNull"}
        last_run: {$ref: "#/components/schemas/Run"}
    RunTimeline:
      type: object
      required: [from, to, lanes, jobs, runs, failure, complete_since]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        lanes:
          type: array
          description: First the jobs that did not always succeed, then those with the longest run.
          items:
            title: RunLane
            type: object
            required: [job, spans]
            additionalProperties: false
            properties:
              job: {type: string}
              spans: {type: array, items: {$ref: "#/components/schemas/RunSpan"}}
        jobs: {type: integer, description: This and the next two include the lanes beyond the limit.}
        runs: {type: integer}
        failure: {type: integer}
        complete_since: {$ref: "#/components/schemas/Instant"}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        catching_up: {type: boolean}
    RunSpan:
      type: object
      description: Records of one status share a span if they are at most a 200th of the period apart.
      required: [status, from, to, count]
      additionalProperties: false
      properties:
        status: {type: string, enum: [success, failure, cancelled, lost, not-yet, skipped, missed]}
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        count: {type: integer}
    RunSummary:
      type: object
      required: [from, to, buckets]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        buckets:
          type: array
          items:
            title: Bucket
            type: object
            required: [from, success, failure, cancelled, lost, missed, min_duration, avg_duration, max_duration]
            additionalProperties: false
            properties:
              from: {$ref: "#/components/schemas/Instant"}
              success: {type: integer}
              failure: {type: integer}
              cancelled: {type: integer}
              lost: {type: integer}
              missed: {type: integer}
              min_duration: {$ref: "#/components/schemas/NumberOrNull"}
              avg_duration: {$ref: "#/components/schemas/NumberOrNull"}
              max_duration: {$ref: "#/components/schemas/NumberOrNull"}
    Restored:
      type: object
      required: [records, added, too_old]
      additionalProperties: false
      properties:
        records: {type: integer}
        added: {type: integer}
        too_old: {type: integer, description: Left out because of history.maxAge.}
        no_room: {type: integer, description: Left out because of history.maxSize.}
        conflicting: {type: integer, description: Left out because the agent has another record of the same event.}
        future: {type: integer, description: Left out because their time has not come.}
        shortened: {type: integer, description: Added with shortened texts.}
    Missed:
      type: object
      required: [firing, at, code, reason]
      additionalProperties: false
      properties:
        firing: {$ref: "#/components/schemas/InstantOrNull"}
        at: {$ref: "#/components/schemas/Instant"}
        code: {type: string}
        reason: {type: string}
        may_have_run: {type: boolean, description: "An unreachable node or a different chain may have run the firing. The code fenced implies the same."}
        node: {type: string, description: The one that recorded it; with scope=cluster.}
        first: {$ref: "#/components/schemas/Instant"}
        count: {type: integer, minimum: 1, description: "How many firings the record stands for, if there are several: from first to firing."}
    Chain:
      type: object
      required: [name, rounds, steps]
      additionalProperties: false
      properties:
        name: {type: string, description: The first job of the chain.}
        dag: {type: string, description: The DAG of which that job is a task.}
        node: {type: string, description: The node in the parameter on.}
        firing: {$ref: "#/components/schemas/Instant"}
        rounds: {type: array, description: "The rounds that are known, the newest first.", items: {$ref: "#/components/schemas/Instant"}}
        steps:
          type: array
          items:
            title: Step
            type: object
            required: [name]
            additionalProperties: false
            properties:
              name: {type: string}
              after: {type: array, description: The jobs before it., items: {type: string}}
              state: {type: string, enum: [waiting, running, succeeded, retrying, failed, blocked, missed, unknown, lost, skipped]}
              approval: {type: boolean, description: It runs no command and waits for a decision.}
              all_done: {type: boolean, description: It runs even if jobs before it have failed.}
              fingerprint: {type: string, description: "Identifies its newest run and the values of the round, for if_unchanged."}
              standing: {$ref: "#/components/schemas/StandingName", description: Absent if the job has no record in the round.}
              stopped: {type: boolean, description: The round has stopped at this job.}
              needs_approval: {type: boolean, description: Only that decision is missing in this round.}
              awaiting: {type: array, description: "All rounds that wait for this approval, oldest first.", items: {$ref: "#/components/schemas/Instant"}}
              node: {type: string}
              started_at: {$ref: "#/components/schemas/Instant"}
              reason: {type: string}
              run: {$ref: "#/components/schemas/Run"}
              parameters: {type: array, items: {$ref: "#/components/schemas/Parameter"}}
              values:
                type: array
                description: The value that each parameter has got in this round, or will get.
                items:
                  title: StepValue
                  type: object
                  required: [name, value, origin]
                  additionalProperties: false
                  properties:
                    name: {type: string}
                    value: {type: string, description: "Empty if it is pending, unknown or secret."}
                    origin: {type: string, enum: [set, received, default, source-default, pending, unknown]}
                    secret: {type: boolean}
    Owed:
      type: object
      description: Firings that could not run when they were due, and that are still to run.
      required: [count, first, last]
      additionalProperties: false
      properties:
        count: {type: integer, minimum: 1}
        first: {$ref: "#/components/schemas/Instant"}
        last: {$ref: "#/components/schemas/Instant"}
        waits: {type: string, description: What the next one is waiting for.}
    PendingRetry:
      type: object
      description: The oldest attempt that waits after a failure. For an EveryNode job, that of the answering node.
      required: [attempt, at]
      additionalProperties: false
      properties:
        attempt: {type: integer, minimum: 2}
        firing: {$ref: "#/components/schemas/Instant"}
        at: {$ref: "#/components/schemas/Instant"}
        waits: {type: string, description: Why it has not started although it is due.}
    RunningRun:
      type: object
      required: [run_id, node, started_at, trigger, attempt]
      additionalProperties: false
      properties:
        run_id: {type: string}
        node: {type: string}
        started_at: {$ref: "#/components/schemas/Instant"}
        trigger: {$ref: "#/components/schemas/Trigger"}
        attempt: {type: integer, minimum: 1}
        by: {type: string, description: Who asked for a manual start.}
        key: {type: string, description: As in Run.}
        firing: {$ref: "#/components/schemas/Instant"}
        unreachable: {type: boolean, description: "The node cannot be reached, so that the run may have ended."}
        values: {$ref: "#/components/schemas/Values"}
        checksum: {type: string, description: As in a finished run.}
    RemovedRun:
      type: object
      description: A RunningRun with the name that its job had.
      required: [job, run_id, node, started_at, trigger, attempt]
      additionalProperties: false
      properties:
        job: {type: string}
        run_id: {type: string}
        node: {type: string}
        started_at: {$ref: "#/components/schemas/Instant"}
        trigger: {$ref: "#/components/schemas/Trigger"}
        attempt: {type: integer, minimum: 1}
        by: {type: string}
        key: {type: string, description: As in Run.}
        firing: {$ref: "#/components/schemas/Instant"}
        unreachable: {type: boolean}
        values: {$ref: "#/components/schemas/Values"}
        checksum: {type: string}
    RunOutput:
      type: object
      required: [run_id, node, lines]
      additionalProperties: false
      properties:
        run_id: {type: string}
        node: {type: string}
        lines: {type: array, items: {$ref: "#/components/schemas/LogLine"}}
    Job:
      type: object
      required: [name, enabled, schedule, command, captureStdout, captureStderr, utc, timezone, running, pids, scheduled_in, last_run, history]
      additionalProperties: false
      properties:
        name: {type: string}
        enabled: {type: boolean}
        schedule: {type: string}
        command: {type: string, description: "The command line, or the elements of `argv` joined by spaces, without quotes."}
        argv: {type: array, items: {type: string}, description: "The program or script and its arguments. Absent if the command is a string."}
        if: {type: string, description: "The condition, masked like `command`. Absent if there is none, and for the job of a different host."}
        finally: {type: string, description: "The cleanup, masked like `command`. Absent if there is none, and for the job of a different host."}
        alert_after: {type: number, minimum: 0, description: "The key `alertAfter`, in seconds. Absent if problems are reported at once."}
        former_names: {type: array, items: {type: string}, description: "The names before a rename, the latest first, except those that a different job has had too."}
        description: {type: string, description: The configured text for people. Absent if there is none.}
        labels: {$ref: "#/components/schemas/Labels", description: Absent if there are none.}
        captureStdout: {type: boolean}
        keepStdout: {type: boolean, description: "`history.keepStdout` stores the standard output, although `captureStdout` is false."}
        captureStderr: {type: boolean}
        withheldVariables: {type: array, items: {type: string}, description: "The variables of the agent that the job does not inherit, because it runs as a different account. Absent if there are none."}
        utc: {type: boolean}
        timezone: {$ref: "#/components/schemas/StringOrNull"}
        running: {type: boolean}
        pids: {type: array, items: {type: integer}}
        scheduled_in: {$ref: "#/components/schemas/NumberOrNull"}
        next_in: {type: number, description: "Seconds to the next firing of a running job, whose scheduled_in is null. Absent otherwise."}
        last_run:
          anyOf:
            - {$ref: "#/components/schemas/Run"}
            - {type: "null"}
        history:
          type: array
          maxItems: 20
          items:
            title: HistoryEntry
            type: object
            required: [outcome, duration]
            additionalProperties: false
            properties:
              outcome: {$ref: "#/components/schemas/Outcome"}
              duration: {$ref: "#/components/schemas/NumberOrNull"}
        overdue: {type: array, minItems: 1, description: Limits of the job's sla that are exceeded., items: {type: string, enum: [maxTimeSinceSuccess, lateAfter, maxRuntime, maxChainRuntime, maxConsecutiveFailures]}}
        dag: {type: string, description: The DAG of which the job is a task.}
        uses: {type: array, minItems: 1, description: Its shared limits., items: {type: string}}
        waiting: {type: string, description: The shared limit that a start is waiting for.}
        waits_for: {type: array, minItems: 1, description: The unreachable nodes whose runs hold it up., items: {type: string}}
        blocked: {type: boolean, description: Its firings are skipped by onlyIfLastSucceeded.}
        nodes: {type: array, minItems: 1, description: 'Names and tags of the nodes on which it may run; ! excludes.', items: {type: string}}
        host: {type: string, description: "The node of a cluster to which a Local job or crontab entry belongs. With scope=cluster, several jobs can have one name."}
        remote: {type: boolean, description: "The host is not the answering node, so command is empty and parameters are absent."}
        crontab: {type: boolean, description: The job is an entry of the host's crontabs.}
        delay: {type: number, description: "Seconds by which splay delays scheduled starts on delay_node or the host, or else on the answering node. scheduled_in includes it."}
        route: {type: string, description: "The route of `onProblem` that gets the job's problems, or an empty text for `onProblem.report`. Only in the response about one job, if the agent has routes."}
        checksum: {type: string, description: "Changes with the command, `if`, `finally` and the files. Only in the response about one job, unless that is remote."}
        container: {type: string, description: The running container in which the job runs. Only in the response about one job.}
        image: {type: string, description: The image of the new container that each run gets. Only in the response about one job.}
        files: {type: array, description: "The script and the other files of the job, by name. Only in the response about one job.", items: {$ref: "#/components/schemas/JobFile"}}
        delay_node: {type: string, description: "The node to which delay applies, if the parameter node has selected it for a shared job."}
        clusterPolicy: {type: string, enum: [Leader, PreferLeader, EveryNode, Local]}
        clusterOwner: {$ref: "#/components/schemas/StringOrNull"}
        paused: {$ref: "#/components/schemas/Pause"}
        owed: {$ref: "#/components/schemas/Owed"}
        retry: {$ref: "#/components/schemas/PendingRetry"}
        after: {type: array, description: The jobs before this one in its chain., items: {type: string}}
        awaiting: {type: array, description: "The rounds that wait for a decision on this approval job, oldest first.", items: {$ref: "#/components/schemas/Instant"}}
        parameters:
          type: array
          description: The variables that a manual start can set.
          items: {$ref: "#/components/schemas/Parameter"}
        polls: {type: boolean, description: "The job has the key `poll`, so `retry` is its next poll."}
        running_on: {type: array, description: The active runs on all nodes; with scope=cluster., items: {$ref: "#/components/schemas/RunningRun"}}
        concurrencyPolicy: {type: string, enum: [Allow, Forbid, Replace], description: How to handle a start while the job runs.}
        missed: {$ref: "#/components/schemas/Missed"} # the newest, unless the job has run since; with scope=cluster
        failing_on: {type: array, description: "The nodes on which the newest run failed, of a job that runs on each node; with scope=cluster.", items: {type: string}}
        health: {$ref: "#/components/schemas/JobHealth"}
        host_away: {type: boolean, description: The job belongs to a host that does not answer; with scope=cluster.}
        ran_on: {type: array, minItems: 1, description: "The nodes of the last 50 runs, of a job that runs on each node; with scope=cluster.", items: {type: string}}
        other_pauses: {type: array, minItems: 1, description: The cluster-wide pauses that apply in addition to paused., items: {$ref: "#/components/schemas/Pause"}}
        paused_on: {type: array, minItems: 1, description: The pauses of single nodes; with scope=cluster., items: {$ref: "#/components/schemas/Pause"}}
        last_error: {type: string, description: "The line of output that explains the failure of the newest run, if that run failed; with scope=cluster."}
    Runs:
      type: object
      required: [name, runs, stats]
      additionalProperties: false
      properties:
        on_node: {type: string, description: As in Why.}
        records_from: {$ref: "#/components/schemas/Instant"}
        name: {type: string}
        runs: {type: array, maxItems: 50, items: {$ref: "#/components/schemas/Run"}}
        missed: {type: array, maxItems: 50, items: {$ref: "#/components/schemas/Missed"}}
        stats:
          title: Stats
          type: object
          required: [total, success, failure, cancelled, success_rate, avg_duration, min_duration, max_duration, last_duration]
          additionalProperties: false
          properties:
            total: {type: integer, minimum: 0}
            success: {type: integer, minimum: 0}
            failure: {type: integer, minimum: 0}
            cancelled: {type: integer, minimum: 0}
            lost: {type: integer, minimum: 1, description: Runs that were active when the agent died. Absent if there is none.}
            missed: {type: integer, minimum: 1, description: Firings that were due while no agent was running. They count in the rate.}
            success_rate: {type: [number, "null"], minimum: 0, maximum: 1}
            avg_duration: {$ref: "#/components/schemas/NumberOrNull"}
            min_duration: {$ref: "#/components/schemas/NumberOrNull"}
            max_duration: {$ref: "#/components/schemas/NumberOrNull"}
            last_duration: {$ref: "#/components/schemas/NumberOrNull"}
    Next:
      type: object
      required: [name, enabled, schedule, timezone, firings, concurrencyPolicy, dayMatch]
      additionalProperties: false
      properties:
        name: {type: string}
        enabled: {type: boolean}
        schedule: {type: string}
        timezone: {$ref: "#/components/schemas/StringOrNull"}
        firings: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Firing"}}
        owed: {$ref: "#/components/schemas/Owed"}
        concurrencyPolicy: {type: string, enum: [Allow, Forbid, Replace], description: How to handle a firing while the job still runs.}
        dayMatch: {type: string, enum: [and, or], description: How the two day fields of the schedule combine.}
    Firing:
      type: object
      required: [at, local, note]
      additionalProperties: false
      properties:
        at: {$ref: "#/components/schemas/Instant"}
        local: {type: string, format: date-time}
        note: {$ref: "#/components/schemas/StringOrNull"}
    Calendar:
      type: object
      required: [from, to, firings, frequent]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/Instant"}
        to: {$ref: "#/components/schemas/Instant"}
        firings:
          type: array
          maxItems: 10000
          items:
            type: object
            required: [job, at]
            additionalProperties: false
            properties:
              job: {type: string}
              at: {$ref: "#/components/schemas/Instant"}
        frequent: {type: array, description: "Jobs that are left out, because they fire more than 24 times a day.", items: {type: string}}
        truncated: {type: boolean, description: Some firings were omitted.}
    SchedulePreview:
      type: object
      required: [schedule, canonical, timezone, firings, warnings, jobs, jobs_total]
      additionalProperties: false
      properties:
        schedule: {type: string, description: "With single spaces; the map form as its fields."}
        canonical: {type: string, description: "The same for all spellings of one schedule. Not meant to be parsed."}
        timezone: {$ref: "#/components/schemas/StringOrNull"}
        firings: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Firing"}}
        warnings: {type: array, items: {$ref: "#/components/schemas/Problem"}}
        jobs: {type: array, description: Those that have the same schedule in the same zone., maxItems: 100, items: {type: string}}
        jobs_total: {type: integer, minimum: 0}
    ScheduleError:
      type: object
      required: [error]
      additionalProperties: false
      properties:
        error: {type: string}
        problems:
          type: array
          description: "Each error with its key, position, message and suggested fix."
          items: {$ref: "#/components/schemas/Problem"}
    Why:
      type: object
      required: [name, node, decisions, missed, runs]
      additionalProperties: false
      properties:
        name: {type: string}
        node: {type: string}
        host: {type: string, description: As in Job.}
        labels: {$ref: "#/components/schemas/Labels", description: As in Job.}
        delay: {type: number, description: As in Job.}
        delay_node: {type: string, description: As in Job.}
        on_node: {type: string, description: "Set if the job runs on every node, and the answer covers only the node that the request has named."}
        waiting: {type: string, description: As in Job. Absent if the request asks about a specific time.}
        owed: {$ref: "#/components/schemas/Owed"}
        retry: {$ref: "#/components/schemas/PendingRetry"}
        health: {$ref: "#/components/schemas/JobHealth"}
        records_from: {$ref: "#/components/schemas/Instant"}
        placements:
          type: object
          description: By run ID, why a retry has moved to a different node, or has not moved despite `retry.elsewhere`.
          additionalProperties: {type: string}
        standings: {type: array, description: "The recent firings that are not simply done, or the firing at the requested time.", items: {$ref: "#/components/schemas/Standing"}}
        dismissals: {type: array, description: "The recent dismissals, or those that cover the requested time.", items: {$ref: "#/components/schemas/Dismissal"}}
        fails_since:
          type: object
          description: The applied version that has changed the job after its last success, and before its first failure.
          required: [version, time, changed]
          additionalProperties: false
          properties:
            version: {type: integer}
            time: {$ref: "#/components/schemas/Instant"}
            changed: {type: array, description: The keys of the job., items: {type: string}}
            key: {type: string, description: "The fingerprint of the signer's key. A token that is limited to some jobs gets no key, signer or note."}
            signer: {type: string, description: The comment of that key.}
            note: {type: string}
        now:
          type: object
          description: The verdict on a firing due now. Absent if an instant was named.
          required: [action, code, reason, owner]
          additionalProperties: false
          properties:
            action: {type: string}
            code: {type: string}
            reason: {type: string}
            owner: {$ref: "#/components/schemas/StringOrNull"}
        decisions:
          type: array
          items:
            title: Decision
            type: object
            required: [first, firing, count, at, trigger, outcome, code, reason, owner]
            additionalProperties: false
            properties:
              first: {$ref: "#/components/schemas/InstantOrNull"}
              firing: {$ref: "#/components/schemas/InstantOrNull"}
              count: {type: integer, minimum: 1}
              at: {$ref: "#/components/schemas/Instant"}
              trigger: {$ref: "#/components/schemas/Trigger"}
              outcome: {type: string, enum: [run, skipped, pending, denied, missed, abandoned, retired]}
              code: {type: string}
              reason: {type: string}
              owner: {$ref: "#/components/schemas/StringOrNull"}
              node: {type: string, description: The one that decided; with scope=cluster.}
        running: {type: array, description: The active runs on all nodes; with scope=cluster., items: {$ref: "#/components/schemas/RunningRun"}}
        missed: {type: array, items: {$ref: "#/components/schemas/Missed"}}
        runs: {type: array, items: {$ref: "#/components/schemas/Run"}}
    LogLine:
      type: object
      required: [stream, line]
      additionalProperties: false
      properties:
        stream: {type: string, enum: [stdout, stderr, agent], description: "agent: a note on missing output; only with all=true."}
        line: {type: string}
        partial: {type: boolean, description: The line continues in the next event; only with all=true.}
        shortened: {type: boolean, description: A part of this long line is left out; all=true has all of it that was stored.}
        at: {$ref: "#/components/schemas/Instant"} # when it was printed
    LogEnd:
      type: object
      additionalProperties: false
      properties:
        reason:
          type: string
          enum: [no-output, running]
          description: "no-output: the job has never run; running: the run is active, but was not followed or is on another node. Absent: the run has ended."
        node: {type: string, description: The node of the run if it is not this one.}
        error: {type: string, description: Why the run's node could not send the rest; only with all=true.}
    Role:
      type: object
      required: [enabled, leader, is_leader, quorate, conflict]
      additionalProperties: false
      properties:
        enabled: {type: boolean}
        leader: {$ref: "#/components/schemas/StringOrNull"}
        is_leader: {type: boolean}
        quorate: {type: boolean}
        conflict: {type: boolean}
        stopping: {type: boolean}
        drained: {type: array, items: {type: string}}
        conflict_names: {type: array, items: {type: string}}
        conflicting_sizes: {type: array, items: {type: integer}}
        conflicting_policies: {type: array, items: {type: string}}
        error: {type: string}
    Event:
      type: object
      required: [kind, at, node]
      additionalProperties: false
      properties:
        kind: {type: string, enum: [run-started, run-finished, run-replaced, run-abandoned, missed, role, member, reload, paused, resumed, lost]}
        at: {$ref: "#/components/schemas/Instant"}
        node: {type: string}
        job: {type: string}
        run_id: {type: string}
        trigger: {$ref: "#/components/schemas/Trigger"}
        firing: {$ref: "#/components/schemas/Instant"}
        attempt: {type: integer, minimum: 1}
        by: {type: string, description: Who asked for a manual start.}
        pid: {type: integer}
        permanent: {type: boolean, description: "A failure, and no retry follows."}
        retry_at: {$ref: "#/components/schemas/Instant"}
        run: {$ref: "#/components/schemas/Run"}
        missed: {$ref: "#/components/schemas/Missed"}
        pause: {$ref: "#/components/schemas/Pause"}
        role: {$ref: "#/components/schemas/Role"}
        member:
          type: object
          required: [host, node_name, status, last_error]
          additionalProperties: false
          properties:
            host: {type: string}
            node_name: {$ref: "#/components/schemas/StringOrNull"}
            status: {$ref: "#/components/schemas/PeerStatus"}
            last_error: {$ref: "#/components/schemas/StringOrNull"}
            stopping: {type: boolean}
            clock: {$ref: "#/components/schemas/Clock"}
        reload:
          type: object
          required: [state, trigger, job_set_id, jobs, errors, warnings]
          additionalProperties: false
          properties:
            state: {type: string, enum: [loaded, failed]}
            trigger: {type: string}
            by: {type: string, description: "Who requested it through the API."}
            job_set_id: {$ref: "#/components/schemas/Fingerprint"}
            jobs: {type: integer, minimum: 0}
            errors: {type: integer, minimum: 0}
            warnings: {type: integer, minimum: 0}
        lost: {type: integer, minimum: 0, description: "How many events are missing here, 0 if unknown."}
    AgentLine:
      type: object
      required: [at, level, component, message]
      additionalProperties: false
      properties:
        at: {$ref: "#/components/schemas/Instant"}
        level: {type: string, enum: [trace, debug, info, warn, error]}
        component: {type: string, description: "The component that logged the line; may be empty."}
        message: {type: string}
        fields: {type: object, additionalProperties: {type: string}}
        lost: {type: integer, minimum: 0, description: "How many lines are missing here, across all levels; 0 if unknown."}
    PeerStatus: {type: string, enum: [unknown, self, agreed, syncing, drifted, unreachable, untrusted, conflict]}
    NoCluster:
      type: object
      required: [enabled, peers]
      additionalProperties: false
      properties:
        enabled: {const: false}
        peers: {type: array, maxItems: 0}
        error: {type: string, description: Why a configured cluster is not running.}
    Cluster:
      type: object
      required: [enabled, backend, node_name, job_set_id, cluster_size, quorum, elect_leader, distribution, conflict, conflict_names,
        size_conflict, conflicting_sizes, policy_conflict, conflicting_policies, quorate, leader, is_leader, peers]
      additionalProperties: false
      properties:
        enabled: {const: true}
        backend: {type: string, enum: [gossip, kubernetes, etcd, consul]}
        node_name: {type: string}
        job_set_id: {type: string}
        cluster_size: {type: integer, minimum: 1}
        quorum: {type: integer, minimum: 1}
        elect_leader: {type: boolean}
        distribution: {type: string, enum: [single-leader, spread]}
        conflict: {type: boolean, description: Any of the three.}
        conflict_names: {type: array, items: {type: string}}
        size_conflict: {type: boolean}
        conflicting_sizes: {type: array, items: {type: integer}}
        policy_conflict: {type: boolean}
        conflicting_policies: {type: array, items: {type: string}}
        quorate: {type: boolean, description: A majority agrees mutually.}
        leader: {type: [string, "null"], description: Null without quorum; always null under spread.}
        is_leader: {type: boolean, description: Always false under spread.}
        peers: {type: array, items: {$ref: "#/components/schemas/Peer"}}
        lease:
          type: object
          description: Of the store; absent on gossip. Its other keys are those of the backend.
          required: [identity, holder, expiry]
          properties:
            identity: {type: string}
            holder: {$ref: "#/components/schemas/StringOrNull"}
            expiry: {type: [string, "null"], description: While this node leads.}
        instance_id: {type: string}
        stopping: {type: boolean}
        slow: {type: boolean, description: "This node's connection to the voters is too slow to start Leader jobs. It owns a job only if no other node can."}
        tags: {type: array, minItems: 1, description: cluster.tags of this node., items: {type: string}}
        agreeing: {type: integer, description: "Nodes in mutual agreement, this one included."}
        owned_jobs:
          type: object
          description: The number of enabled Leader and PreferLeader jobs of each node that owns any.
          additionalProperties: {type: integer, minimum: 1}
        certificates:
          type: array
          description: When the certificates that this node uses expire. Absent if it uses none.
          items: {$ref: "#/components/schemas/Certificate"}
        drained: {$ref: "#/components/schemas/Drained"}
        troubles:
          type: array
          description: Problems that keep this node from working, or soon will. Absent if there are none.
          items: {type: string}
        error: {type: string}
        cluster_id: {type: string, description: Of a cluster that was made by yacron2 cluster init.}
        no_vote: {type: string, description: "Why this node has no vote there, unless its role is worker."}
        worker: {type: boolean, description: "This node is a worker, or works like one until it gets its vote."}
        confined: {type: boolean, description: "This node is a confined worker, and knows only some members."}
        roster:
          type: array
          description: All members of such a cluster, with this node. The counts have only those with a vote.
          items: {$ref: "#/components/schemas/RosterMember"}
    RosterMember:
      type: object
      required: [name, address, vote]
      additionalProperties: false
      properties:
        name: {type: string}
        address: {type: string}
        vote: {type: boolean}
        role: {type: string, enum: [voter, worker], description: A voter may still wait for its vote.}
        version: {type: string, description: Of its program. Absent if it has not been heard since the agent started.}
        job_set_id: {type: string}
        note: {type: string, description: "Why it has no vote, or that it is behind."}
        confined: {type: boolean, description: "A worker that is not trusted, and has no address."}
        tags: {type: array, description: Those of the member list., items: {type: string}}
        remove_after: {type: number, description: Seconds of absence after which the voters remove the worker.}
    Invitation:
      type: object
      required: [name, expires]
      additionalProperties: false
      properties:
        name: {type: string}
        expires: {$ref: "#/components/schemas/Instant"}
        token: {type: string, description: Only when it is created.}
        member: {type: boolean, description: "With if_needed: the node is already a member. The token only confirms that, and does not admit a new node."}
        behind: {type: array, description: The members that still accept a replaced key., items: {type: string}}
        worker: {type: boolean}
        confined: {type: boolean, description: "A worker that is not trusted, and has no address."}
        tags: {type: array, description: Those of the member list., items: {type: string}}
        remove_after: {type: number, description: Seconds of absence after which the voters remove the worker.}
        reusable: {type: boolean, description: "The name is a pattern with * and ?. Only with confined."}
        max: {type: integer, description: How many members a reusable token admits at a time. The default is 50.}
    Departure:
      type: object
      required: [left]
      additionalProperties: false
      properties:
        left: {type: boolean}
        running: {type: array, description: The shared jobs for which the worker still waits., items: {type: string}}
    Drained:
      type: array
      description: The nodes that are out of service. Absent if there are none.
      items:
        type: object
        required: [node, since]
        additionalProperties: false
        properties:
          node: {type: string}
          since: {$ref: "#/components/schemas/Instant"}
          by: {type: string}
          done: {type: boolean, description: "The node has handed over, and the runs that it had then have ended."}
          running: {type: array, items: {type: string}, description: The jobs that it runs until then.}
    DrainResult:
      type: object
      required: [node]
      additionalProperties: false
      properties:
        node: {type: string}
        drained: {$ref: "#/components/schemas/Drained"}
    Peer:
      type: object
      required: [host, status, job_set_id, node_name, last_seen, last_error, mismatch_streak]
      additionalProperties: false
      properties:
        host: {type: string}
        status: {$ref: "#/components/schemas/PeerStatus"}
        job_set_id: {$ref: "#/components/schemas/StringOrNull"}
        node_name: {$ref: "#/components/schemas/StringOrNull"}
        last_seen: {$ref: "#/components/schemas/InstantOrNull"}
        last_error: {$ref: "#/components/schemas/StringOrNull"}
        differs_for: {type: integer, minimum: 1, description: For about how many seconds the peer has had other jobs.}
        mismatch_streak: {type: integer, minimum: 0}
        instance_id: {type: string}
        stopping: {type: boolean}
        tags: {type: array, minItems: 1, items: {type: string}}
        clock: {$ref: "#/components/schemas/Clock"}
        worker: {type: boolean, description: "The peer is a worker, or works like one until it gets its vote."}
        confined: {type: boolean, description: The peer is a confined worker.}
        indirect: {type: boolean, description: "The status is that which the voters report, because one of the two workers is confined."}
        away: {type: boolean, description: "The peer does not answer, and the voters will remove it if that lasts. That alone is no problem."}
        no_shared_jobs: {type: boolean, description: "Such a peer has only jobs of its own, and counts as agreed."}
        impaired: {type: boolean, description: "The peer's disk fails or hangs. It stores no states, and leads only if no other node can."}
        no_majority: {type: boolean, description: "The peer agrees with this node, which has a majority, but reaches too few voters itself."}
        slow: {type: boolean, description: "The peer's connection to the voters is too slow to start Leader jobs. It owns a job only if no other node can."}
        older_version: {type: boolean, description: "The peer is older than the previous release. It is refused, and counts as unreachable."}
        certificate_renew_at: {$ref: "#/components/schemas/Instant"}
        certificate_expires: {$ref: "#/components/schemas/Instant"}
        members:
          type: array
          description: The peer's view of the cluster, itself included. Absent if its newest exchange failed.
          items:
            title: PeerMember
            type: object
            required: [node_name, instance_id, agreed]
            additionalProperties: false
            properties:
              node_name: {type: string}
              instance_id: {type: string}
              agreed: {type: boolean, description: The peer agrees with it.}
              stopping: {type: boolean}
        cluster_size: {type: integer, minimum: 1, description: As the peer is configured; absent if not reported.}
        distribution: {type: string, description: As the peer is configured.}
        elect_leader: {type: boolean, description: As the peer is configured.}
    Clock:
      type: object
      description: By how many seconds the peer's clock is ahead of that of the node asked; absent while it is not known.
      required: [ahead, within, excessive]
      additionalProperties: false
      properties:
        ahead: {type: number, description: Negative if it is behind.}
        within: {type: number, minimum: 0, description: "The maximum error of that offset."}
        excessive: {type: boolean, description: The clocks are further apart than Leader jobs allow.}
    NoFleet:
      type: object
      required: [enabled, nodes]
      additionalProperties: false
      properties:
        enabled: {const: false}
        nodes: {type: array, maxItems: 0}
    Fleet:
      type: object
      required: [enabled, backend, node_name, distribution, elect_leader, interval, nodes]
      additionalProperties: false
      properties:
        enabled: {const: true}
        backend: {type: string}
        node_name: {type: string}
        distribution: {type: string, enum: [single-leader, spread]}
        elect_leader: {type: boolean}
        interval: {type: integer, description: Seconds between scheduled exchanges.}
        nodes:
          type: array
          minItems: 1
          items:
            type: object
            required: [node_name, host, self, status, as_of, jobs, truncated]
            additionalProperties: false
            properties:
              node_name: {$ref: "#/components/schemas/StringOrNull"}
              host: {$ref: "#/components/schemas/StringOrNull"}
              self: {type: boolean}
              status: {$ref: "#/components/schemas/PeerStatus"}
              as_of: {$ref: "#/components/schemas/InstantOrNull"}
              jobs:
                type: [object, "null"]
                description: By name; null if the node reported none.
                additionalProperties: {$ref: "#/components/schemas/JobSummary"}
              truncated: {type: boolean, description: Some jobs were left out.}
    JobSummary:
      type: object
      required: [running, enabled, scheduled_in, last]
      additionalProperties: false
      properties:
        running: {type: boolean}
        enabled: {type: boolean}
        scheduled_in: {$ref: "#/components/schemas/NumberOrNull"}
        last:
          type: [object, "null"]
          required: [outcome, finished_at, duration, exit_code]
          additionalProperties: false
          properties:
            outcome: {$ref: "#/components/schemas/StringOrNull"}
            finished_at: {$ref: "#/components/schemas/StringOrNull"}
            duration: {$ref: "#/components/schemas/NumberOrNull"}
            exit_code: {type: [integer, "null"]}
