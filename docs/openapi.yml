# OpenApiTest compares this file with the routes, and with the answers of a member.
openapi: "3.1.0"

info:
  title: Mooring's catalogue of services
  version: v1
  description: >-
    The JSON API on the client URLs of every member; reference/catalogue.md explains it. Later versions may add fields,
    parameters and types of changes. An unknown parameter is an error, and a body has at most 8 KiB.
  license: {name: Apache-2.0, identifier: Apache-2.0}

servers: [{url: "http://localhost:2379"}]

security: [{}, {token: []}, {password: []}]

paths:
  /catalogue/v1/namespaces:
    get:
      operationId: listNamespaces
      summary: Lists the namespaces
      responses:
        "200":
          description: Those in which the user sees an instance or a problem.
          content: {application/json: {schema: {$ref: "#/components/schemas/NamespaceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/services:
    get:
      operationId: listServices
      summary: Lists the services
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/search"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page, by name."
          content: {application/json: {schema: {$ref: "#/components/schemas/ServiceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/instances:
    get:
      operationId: listInstances
      summary: Lists the instances
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/id"}
        - {$ref: "#/components/parameters/search"}
        - {$ref: "#/components/parameters/status"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/held"}
        - {$ref: "#/components/parameters/ttl"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page, by service and key."
          content: {application/json: {schema: {$ref: "#/components/schemas/InstanceList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/problems:
    get:
      operationId: listProblems
      summary: Lists the services that need attention
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/limit"}
      responses:
        "200":
          description: The worst first.
          content: {application/json: {schema: {$ref: "#/components/schemas/ProblemList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/changes:
    get:
      operationId: listChanges
      summary: Lists the latest changes
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/limit"}
      responses:
        "200":
          description: The newest first.
          content: {application/json: {schema: {$ref: "#/components/schemas/ChangeList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/watch:
    get:
      operationId: watchChanges
      summary: Streams the changes
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/meta"}
        - {$ref: "#/components/parameters/revision"}
        - {$ref: "#/components/parameters/cluster"}
      responses:
        "200":
          description: "One JSON object in each line, without end. The schema is that of a line."
          content: {application/x-ndjson: {schema: {$ref: "#/components/schemas/StreamLine"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/controls:
    get:
      operationId: listControls
      summary: Lists the operators' drains and weights
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/orphaned"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page, by key."
          content: {application/json: {schema: {$ref: "#/components/schemas/ControlList"}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteControl
      summary: Deletes a control key
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {name: service, in: query, description: The service., required: true, schema: {type: string}}
        - {name: id, in: query, description: The id of the instance., required: true, schema: {type: string}}
      responses:
        "200":
          description: The key is gone.
          content: {application/json: {schema: {$ref: "#/components/schemas/Deleted"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/skipped:
    get:
      operationId: listSkipped
      summary: Lists the keys that do not decode
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/limit"}
        - {$ref: "#/components/parameters/page"}
      responses:
        "200":
          description: "A page, by key."
          content: {application/json: {schema: {$ref: "#/components/schemas/SkippedList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/prefixes:
    get:
      operationId: listPrefixes
      summary: Lists the entries of --catalogue-prefixes
      responses:
        "200":
          description: Those of this member.
          content: {application/json: {schema: {$ref: "#/components/schemas/PrefixList"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/prometheus:
    get:
      operationId: listPrometheusTargets
      summary: Lists the instances as targets for Prometheus
      parameters:
        - {$ref: "#/components/parameters/namespace"}
        - {$ref: "#/components/parameters/service"}
        - {$ref: "#/components/parameters/status"}
        - {$ref: "#/components/parameters/meta"}
      responses:
        "200":
          description: In the format of Prometheus's HTTP service discovery.
          content: {application/json: {schema: {$ref: "#/components/schemas/TargetGroups"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/register:
    post:
      operationId: register
      summary: Adds or replaces an instance
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Registration"}}}}
      responses:
        "200":
          description: The instance is stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/Registered"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/renew:
    post:
      operationId: renew
      summary: Renews a TTL check
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Renewal"}}}}
      responses:
        "200":
          description: The check has this status.
          content: {application/json: {schema: {$ref: "#/components/schemas/Renewed"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/deregister:
    post:
      operationId: deregister
      summary: Removes an instance
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InstanceName"}}}}
      responses:
        "200":
          description: The instance is gone.
          content: {application/json: {schema: {$ref: "#/components/schemas/Deleted"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/drain:
    post:
      operationId: drain
      summary: Takes an instance out of service
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Drain"}}}}
      responses:
        "200":
          description: The control key is stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/Controlled"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/undrain:
    post:
      operationId: undrain
      summary: "Ends a drain, and keeps a weight"
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/InstanceName"}}}}
      responses:
        "200":
          description: The drain has ended.
          content: {application/json: {schema: {$ref: "#/components/schemas/Undrained"}}}
        default: {$ref: "#/components/responses/Error"}
  /catalogue/v1/weight:
    post:
      operationId: setWeight
      summary: Replaces an instance's weight
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Weight"}}}}
      responses:
        "200":
          description: The control key is stored.
          content: {application/json: {schema: {$ref: "#/components/schemas/Controlled"}}}
        default: {$ref: "#/components/responses/Error"}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: The token of /v3/auth/authenticate. A login is needed once users are enabled.
    password: {type: http, scheme: basic}
  parameters:
    namespace: {name: namespace, in: query, description: The namespace., schema: {type: string, default: default}}
    service: {name: service, in: query, description: Only the service with exactly this name., schema: {type: string}}
    id: {name: id, in: query, description: Only instances with exactly this id., schema: {type: string}}
    search:
      name: search
      in: query
      description: "A part of a service's name, or of an instance's id, endpoints, version or metadata, in any case."
      schema: {type: string}
    status:
      name: status
      in: query
      description: Only instances with this status.
      schema: {$ref: "#/components/schemas/Status"}
    meta:
      name: meta
      in: query
      description: Only instances with all these KEY=VALUE entries in their metadata.
      schema: {type: array, items: {type: string}}
    held: {name: held, in: query, description: Only instances that the expiry guard holds., schema: {type: boolean}}
    ttl:
      name: ttl
      in: query
      description: Asks the leader for the remaining time of each lease.
      schema: {type: boolean}
    orphaned:
      name: orphaned
      in: query
      description: Only control keys whose instance does not exist.
      schema: {type: boolean}
    limit:
      name: limit
      in: query
      description: The most items in the answer.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    page: {name: page, in: query, description: The nextPage of the answer before., schema: {type: string}}
    revision:
      name: revision
      in: query
      description: "Begins after this revision of a list or of a progress line, instead of now."
      schema: {type: integer, format: int64, minimum: 0}
    cluster: {name: cluster, in: query, description: The cluster that came with that revision., schema: {type: string}}
  responses:
    Error:
      description: >-
        400 a bad request; 401 no login; 403 no permission; 404 an unknown instance or check; 409 a running program
        keeps the instance or its drain; 413 too large; 415 not JSON; 429 overload or a full catalogue; 503 and 504 no
        leader.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  schemas:
    Incomplete:
      type: boolean
      description: Whether instances of the namespace are left out because the catalogue is full.
    Cluster: {type: string, description: "The id of the cluster to whose history the revision belongs, in hexadecimal."}
    Status: {type: string, enum: [UP, STARTING, DOWN, DRAINED]}
    Framework: {type: string, description: "The layout of the key, such as mooring, kratos or go-zero."}
    Service:
      type: object
      required: [name, instances, up, starting, down, drained, frameworks]
      properties:
        name: {type: string}
        instances: {type: integer}
        up: {type: integer}
        starting: {type: integer}
        down: {type: integer}
        drained: {type: integer}
        frameworks: {type: array, items: {$ref: "#/components/schemas/Framework"}}
    Problem:
      type: object
      required: [name, instances, up, starting, down, drained, frameworks, problem, reason, since, time]
      properties:
        name: {type: string}
        instances: {type: integer}
        up: {type: integer}
        starting: {type: integer}
        down: {type: integer}
        drained: {type: integer}
        frameworks: {type: array, items: {$ref: "#/components/schemas/Framework"}}
        problem: {type: string, enum: [unavailable, vanished, degraded]}
        reason: {type: string}
        since:
          type: [string, "null"]
          format: date-time
          description: "When the instance in the reason got its status, or left."
        time:
          type: [string, "null"]
          format: date-time
          description: When the last instance of a vanished service left.
    Instance:
      type: object
      required:
        - namespace
        - service
        - id
        - key
        - framework
        - status
        - address
        - host
        - port
        - endpoints
        - version
        - weight
        - priority
        - metadata
        - modRevision
        - lease
        - ownerObeys
        - via
        - checks
        - control
      properties:
        namespace: {type: string}
        service: {type: string}
        id: {type: string}
        key: {type: string, description: Unique among all instances.}
        framework: {$ref: "#/components/schemas/Framework"}
        status: {$ref: "#/components/schemas/Status"}
        address: {type: string}
        host: {type: string}
        port: {type: integer}
        endpoints: {type: array, items: {type: string}}
        version: {type: string}
        weight: {type: integer}
        priority: {type: integer}
        metadata: {type: object, additionalProperties: {type: string}}
        modRevision: {type: integer, format: int64}
        lease:
          description: Null for a key without a lease.
          anyOf: [{$ref: "#/components/schemas/Lease"}, {type: "null"}]
        ownerObeys: {type: boolean, description: Whether a drain moves the instance's key.}
        via: {type: [string, "null"], description: "The API that registered it; null if it wrote its key itself."}
        checks: {type: array, items: {$ref: "#/components/schemas/Check"}}
        control:
          description: Null if there is none that the user may read.
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
    Lease:
      type: object
      required: [id, ttlSeconds]
      properties:
        id: {type: string, description: Hexadecimal.}
        ttlSeconds: {type: [integer, "null"], format: int64, description: Null once the lease has ended.}
        remainingMs: {type: integer, format: int64, description: Only with ttl=true or held=true.}
        held: {type: boolean, description: Whether the expiry guard keeps it past its deadline.}
    Check:
      type: object
      required: [id, url, intervalMs, ttlSeconds, status, reason]
      properties:
        id: {type: string}
        url: {type: [string, "null"]}
        intervalMs: {type: [integer, "null"], format: int64}
        ttlSeconds: {type: [integer, "null"], format: int64}
        status: {type: string, enum: [pending, passing, warning, critical]}
        reason: {type: string}
    Control:
      type: object
      description: An operator's drain or weight.
      required: [namespace, service, id, key, drain, weight, by, reason, time, modRevision, orphaned]
      properties:
        namespace: {type: string}
        service: {type: string}
        id: {type: string}
        key: {type: string}
        drain: {type: boolean}
        weight: {type: [integer, "null"]}
        by: {type: string}
        reason: {type: string}
        time: {type: string, description: "Of the drain, in RFC 3339; may be empty."}
        modRevision: {type: integer, format: int64}
        orphaned: {type: boolean, description: Whether its instance is gone.}
    Change:
      type: object
      description: Only the type changed has previous.
      required: [type, time, revision, instance]
      properties:
        type: {type: string, enum: [arrived, changed, left]}
        time: {type: string, format: date-time}
        revision: {type: integer, format: int64}
        instance: {$ref: "#/components/schemas/Instance"}
        previous: {$ref: "#/components/schemas/Instance"}
    Mark:
      type: object
      description: "After reset, changes were missed, so list again."
      required: [type, revision, incomplete, cluster]
      properties:
        type: {type: string, enum: [progress, reset]}
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
    StreamError:
      type: object
      description: The last line of a stream.
      required: [type, code, message]
      properties:
        type: {type: string, enum: [error]}
        code: {type: integer}
        message: {type: string}
    StreamLine:
      oneOf:
        - {$ref: "#/components/schemas/Change"}
        - {$ref: "#/components/schemas/Mark"}
        - {$ref: "#/components/schemas/StreamError"}
    NamespaceList:
      type: object
      required: [revision, incomplete, cluster, namespaces]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        namespaces:
          type: array
          items:
            type: object
            required: [name, services, problems]
            properties:
              name: {type: string}
              services: {type: integer}
              problems: {type: integer}
    ServiceList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, services, totalInstances, totalSkipped]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The matches on all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        services: {type: array, items: {$ref: "#/components/schemas/Service"}}
        totalInstances: {type: integer, format: int64}
        totalSkipped: {type: integer, format: int64}
    InstanceList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, instances]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The matches on all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        instances: {type: array, items: {$ref: "#/components/schemas/Instance"}}
    ProblemList:
      type: object
      required: [revision, incomplete, cluster, total, problems]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64}
        problems: {type: array, items: {$ref: "#/components/schemas/Problem"}}
    ChangeList:
      type: object
      required: [revision, incomplete, cluster, changes]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        changes: {type: array, items: {$ref: "#/components/schemas/Change"}}
    ControlList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, controls]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The matches on all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        controls: {type: array, items: {$ref: "#/components/schemas/Control"}}
    SkippedList:
      type: object
      required: [revision, incomplete, cluster, total, nextPage, skipped]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        cluster: {$ref: "#/components/schemas/Cluster"}
        total: {type: integer, format: int64, description: The matches on all pages.}
        nextPage: {type: [string, "null"], description: Null on the last page.}
        skipped:
          type: array
          items:
            type: object
            required: [key, framework, reason, modRevision]
            properties:
              key: {type: string}
              framework: {$ref: "#/components/schemas/Framework"}
              reason: {type: string}
              modRevision: {type: integer, format: int64}
    PrefixList:
      type: object
      required: [prefixes]
      properties:
        prefixes: {type: array, items: {type: string, description: LAYOUT=PREFIX}}
    TargetGroups:
      type: array
      items:
        type: object
        required: [targets, labels]
        properties:
          targets: {type: array, items: {type: string}}
          labels: {type: object, additionalProperties: {type: string}}
    Registered:
      type: object
      required: [revision, incomplete, instance]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        instance:
          description: Null if the catalogue does not list it for the user.
          anyOf: [{$ref: "#/components/schemas/Instance"}, {type: "null"}]
    Renewed:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [passing, warning, critical]}
    Deleted:
      type: object
      required: [deleted]
      properties:
        deleted: {type: boolean, description: Whether it existed.}
    Controlled:
      type: object
      required: [revision, incomplete, control, ownerObeys]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        control:
          description: Null if no control key is left.
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
        ownerObeys: {type: boolean}
        warning: {type: string, description: Present if clients that read the keys still call the instance.}
    Undrained:
      type: object
      required: [revision, incomplete, control]
      properties:
        revision: {type: integer, format: int64}
        incomplete: {$ref: "#/components/schemas/Incomplete"}
        control:
          description: Null if no control key is left.
          anyOf: [{$ref: "#/components/schemas/Control"}, {type: "null"}]
        warning: {type: string, description: Present if the instance's own program keeps it drained.}
    Error:
      type: object
      required: [code, message]
      properties:
        code: {type: integer, description: The status code of gRPC.}
        message: {type: string}
    InstanceName:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
      additionalProperties: false
    Registration:
      type: object
      required: [service, endpoints]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string, description: "By default the host:port of the first endpoint."}
        endpoints:
          type: array
          items: {type: string}
          minItems: 1
          description: "URLs with ports, such as http://10.0.0.8:8080."
        version: {type: string}
        weight:
          type: integer
          minimum: 1
          maximum: 2147483647
          description: "By default the metadata's weight, or 100."
        metadata: {type: object, additionalProperties: {type: string}}
        lease: {type: string, description: "The id of a lease, in hexadecimal."}
        checks: {type: array, items: {$ref: "#/components/schemas/CheckDefinition"}}
      additionalProperties: false
    CheckDefinition:
      description: Needs a url or a ttl.
      type: object
      properties:
        id: {type: string, description: "By default the URL's scheme, or ttl."}
        url: {type: string, description: What the members probe.}
        ttl: {type: string, description: "The time within which it must be renewed, as in 500ms, 10s or 1h."}
        interval: {type: string, default: "10s", description: "The time between probes, as in 500ms, 10s or 1h."}
        timeout: {type: string, default: "2s"}
        passes: {type: integer, minimum: 1, default: 1}
        failures: {type: integer, minimum: 1, default: 1}
        removeAfter:
          type: string
          description: "Deregisters the instance when it has been critical for so long, as in 500ms, 10s or 1h."
        method: {type: string, default: GET}
        headers: {type: object, additionalProperties: {type: string}}
        body: {type: string}
        redirects: {type: boolean, default: true}
        verify: {type: boolean, default: true}
        serverName: {type: string}
      additionalProperties: false
    Renewal:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        check: {type: string, default: ttl}
        status: {type: string, enum: [passing, warning, critical], default: passing}
        reason: {type: string}
      additionalProperties: false
    Drain:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        reason: {type: string}
        by: {type: string, description: "With users enabled, the name of the user replaces it."}
      additionalProperties: false
    Weight:
      type: object
      required: [service, id]
      properties:
        namespace: {type: string, default: default}
        service: {type: string}
        id: {type: string}
        weight:
          type: integer
          minimum: 1
          maximum: 2147483647
          description: "Without it, the registered weight counts again."
      additionalProperties: false
