"""A moto_server that forks on request to implement backups. The child serves a copy
of the current state at its own address.

Creating a resource under an existing name handles tags as AWS does: see CREATES.
There is a single Lambda backend, which runs no code.
"""

import functools
import gc
import importlib
import inspect
import itertools
import json
import os
import re
import signal
import sys
import threading
import time
import types

from moto.backends import get_backend
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from werkzeug.routing import Rule
from werkzeug.serving import WSGIRequestHandler, make_server


def untouched(there, call):
    """Applies the put but keeps the existing resource's tags."""
    call.arguments["tags"] = None


def answered(there, call):
    """Returns the existing resource."""
    return there


def refused(there, call):
    """Returns the existing queue only if the requested tags match."""
    tags = call.arguments.get("tags") or {}
    if tags != (there.tags or {}):
        raise importlib.import_module("moto.sqs.exceptions").QueueAlreadyExists("A queue already exists with the same name and different tags")


def named(resources):
    return lambda backend, a: next((r for r in getattr(backend, resources).values() if r.name == a["name"]), None)


# Per moto service: the backend class, its create method, a lookup for an existing
# resource with the same name, and the handler for that case.
CREATES = {
    "sqs": [("sqs.models.SQSBackend", "create_queue", lambda backend, a: backend.queues.get(a["name"]), refused)],
    "ecs": [("ecs.models.EC2ContainerServiceBackend", "create_cluster", lambda backend, a: active(backend.clusters.get(a["cluster_name"])), answered)],
    "events": [("events.models.EventsBackend", "put_rule", lambda backend, a: rule_of(backend, a), untouched)],
    "cloudwatch": [("cloudwatch.models.CloudWatchBackend", "put_metric_alarm", lambda backend, a: backend.alarms.get(a["name"]), untouched)],
    "elb": [  # both generations
        ("elbv2.models.ELBv2Backend", "create_load_balancer", named("load_balancers"), answered),
        ("elbv2.models.ELBv2Backend", "create_target_group", named("target_groups"), answered),
    ],
}


def active(cluster):
    return cluster if cluster and cluster.status == "ACTIVE" else None


def rule_of(backend, a):
    bus = backend.event_buses.get(backend._normalize_event_bus_arn(a.get("event_bus_arn")))
    return bus and bus.rules.get(a["name"])


def like_aws(kind, create, find, then):
    original = getattr(kind, create)
    signature = inspect.signature(original)

    def wrapped(self, *args, **kwargs):
        call = signature.bind(self, *args, **kwargs)
        there = find(self, call.arguments)
        return (there and then(there, call)) or original(*call.args, **call.kwargs)

    setattr(kind, create, wrapped)


def tag_dashboards():
    """moto ignores a dashboard's tags."""
    responses = importlib.import_module("moto.cloudwatch.responses").CloudWatchResponse
    original = responses.put_dashboard

    def wrapped(self):
        name, backend = self._get_param("DashboardName"), self.cloudwatch_backend
        there, answer = name in backend.dashboards, original(self)
        tags = self._get_param("Tags")
        if tags and not there:
            backend.tagger.tag_resource(backend.dashboards[name].arn, tags)
        return answer

    responses.put_dashboard = wrapped


def date_distributions():
    """moto gives every distribution the same last-modified date in 2021."""
    kind = importlib.import_module("moto.cloudfront.models").Distribution
    original = kind.__init__

    def wrapped(self, *args, **kwargs):
        original(self, *args, **kwargs)
        self.last_modified_time = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())

    kind.__init__ = wrapped


def one_route_table():
    """moto returns the existing association when a subnet is associated with a second table."""
    kind = importlib.import_module("moto.ec2.models.route_tables").RouteBackend
    original = kind.associate_route_table

    def wrapped(self, route_table_id, gateway_id=None, subnet_id=None):
        association = original(self, route_table_id, gateway_id, subnet_id)
        if association not in self.get_route_table(route_table_id).all_associations_ids:
            raise importlib.import_module("moto.ec2.exceptions").ResourceAlreadyAssociatedError(subnet_id)
        return association

    kind.associate_route_table = wrapped


def drop_subnet_associations():
    """moto keeps a deleted subnet's association, so that its route table cannot be deleted. EC2 removes it."""
    kind = importlib.import_module("moto.ec2.models.subnets").SubnetBackend
    original = kind.delete_subnet

    def wrapped(self, subnet_id):
        subnet = original(self, subnet_id)
        for table in list(self.route_tables.values()):
            for association, target in list(table._associations.items()):
                if target == subnet_id:
                    del table._associations[association]
        return subnet

    kind.delete_subnet = wrapped


def free_addresses():
    """moto's NAT gateway keeps its Elastic IP when it is deleted."""
    kind = importlib.import_module("moto.ec2.models.nat_gateways").NatGatewayBackend
    original = kind.delete_nat_gateway

    def wrapped(self, nat_gateway_id):
        gateway = original(self, nat_gateway_id)
        for address in self.addresses:
            if address.eni is gateway._eni:
                self.disassociate_address(association_id=address.association_id)
        return gateway

    kind.delete_nat_gateway = wrapped


def streams_again():
    """moto treats a disabled table stream as still enabled."""
    kind = importlib.import_module("moto.dynamodb.models").DynamoDBBackend
    original = kind.update_table_streams

    def wrapped(self, table, specification):
        if not (table.stream_specification or {}).get("StreamEnabled"):
            table.latest_stream_label = None
        return original(self, table, specification)

    kind.update_table_streams = wrapped


def keep_queue_policy():
    """moto drops a queue's policy when another attribute is set."""
    kind = importlib.import_module("moto.sqs.models").Queue
    original = kind._set_attributes

    def wrapped(self, attributes, now=None):
        original(self, {"Policy": getattr(self, "policy", None), **attributes}, now)

    kind._set_attributes = wrapped


def summarize_deployments():
    """moto's deployment of a REST API lacks apiSummary: the methods at the time of its creation."""
    kind = importlib.import_module("moto.apigateway.models").RestAPI
    original = kind.create_deployment

    def wrapped(self, *args, **kwargs):
        deployment = original(self, *args, **kwargs)
        summary = {
            r.get_path(): {verb: {"authorizationType": m.authorization_type} for verb, m in r.resource_methods.items()}
            for r in list(self.resources.values())
            if r.resource_methods
        }
        describe = deployment.to_json
        deployment.to_json = lambda: {**describe(), "apiSummary": summary}
        return deployment

    kind.create_deployment = wrapped


def repoint_stages():
    """moto's deployment resets an existing stage, and cannot be deleted while a stage has that name."""
    models = importlib.import_module("moto.apigateway.models")
    create = models.RestAPI.create_deployment

    def create_deployment(self, name, description, stage_variables=None):
        stage = self.stages.get(name)
        deployment = create(self, name, description, stage_variables)
        if stage:
            stage.deployment_id = deployment.id
            stage.variables.update(stage_variables or {})
            self.stages[name] = stage
        return deployment

    def get_deployment(self, deployment_id):
        if deployment_id not in self.deployments:
            raise models.DeploymentNotFoundException()
        return self.deployments[deployment_id]

    def delete_deployment(self, deployment_id):
        stage = self.stages.get(self.get_deployment(deployment_id).stage_name)
        if stage and stage.deployment_id == deployment_id:
            raise models.StageStillActive()
        return self.deployments.pop(deployment_id)

    for method in create_deployment, get_deployment, delete_deployment:
        setattr(models.RestAPI, method.__name__, method)


def update_authorization():
    """moto has no UpdateMethod. This one changes only the authorization type."""

    def update_method(self):
        method = self.backend.get_method(*self.path.split("/")[2:7:2])
        for operation in self._get_param("patchOperations") or []:
            if operation["path"] != "/authorizationType":
                raise NotImplementedError(operation["path"])
            method.authorization_type = operation["value"]
        return self.get_method()

    importlib.import_module("moto.apigateway.responses").APIGatewayResponse.update_method = update_method


def number_versions():
    """moto reuses the numbers of deleted Lambda versions."""
    kind = importlib.import_module("moto.awslambda.models").LambdaFunction
    initialize, set_version = kind.__init__, kind.set_version

    def wrapped(self, *args, **kwargs):
        self.numbers = itertools.count(1)  # a version is a shallow copy, and shares it
        initialize(self, *args, **kwargs)

    kind.__init__ = wrapped
    kind.set_version = lambda self, version: set_version(self, next(self.numbers))


def keep_subnet_groups():
    """moto forgets a DB subnet group when it is modified."""
    kind = importlib.import_module("moto.rds.models").RDSBackend
    original = kind.modify_db_subnet_group
    kind.modify_db_subnet_group = lambda self, name, *args: self.subnet_groups.setdefault(name, original(self, name, *args))


def drop_cluster_backups():
    """moto keeps a deleted DB cluster's automated snapshot, whose name a new cluster needs in the same minute."""
    kind = importlib.import_module("moto.rds.models").RDSBackend
    original = kind.delete_db_cluster

    def wrapped(self, *args, **kwargs):
        cluster = original(self, *args, **kwargs)
        for name, snapshot in list(self.cluster_snapshots.items()):
            if snapshot.snapshot_type == "automated" and snapshot.db_cluster_identifier == cluster.db_cluster_identifier:
                del self.cluster_snapshots[name]
        return cluster

    kind.delete_db_cluster = wrapped


def drop_log_group_tags():
    """moto keeps a deleted log group's tags, and gives them to the next group with its name."""
    kind = importlib.import_module("moto.logs.models").LogsBackend
    original = kind.delete_log_group

    def wrapped(self, log_group_name):
        group = self.groups.get(log_group_name)
        original(self, log_group_name)
        self.tagger.delete_all_tags_for_resource(group.arn)

    kind.delete_log_group = wrapped


def update_replica_keys():
    """moto refuses every update of a secret's replica. AWS allows a change of its key."""
    models = importlib.import_module("moto.secretsmanager.models")
    original = models.SecretsManagerBackend.update_secret

    def wrapped(self, secret_id, kms_key_id=None, client_request_token=None, **others):
        replica = self.secrets.get(secret_id)
        if not isinstance(replica, models.ReplicaSecret) or kms_key_id is None or any(others.values()):
            return original(self, secret_id, kms_key_id=kms_key_id, client_request_token=client_request_token, **others)
        # Replicating to a region again lists that region twice.
        replica.source.replicas = [r for r in replica.source.replicas if r is replica or r.region != replica.region]
        replica.config["KmsKeyId"] = kms_key_id
        return json.dumps({"ARN": replica.arn, "Name": replica.name})

    models.SecretsManagerBackend.update_secret = wrapped


def describe_mfa():
    """moto describes the MFA setting of the last UpdateUserPool, even after SetUserPoolMfaConfig."""
    kind = importlib.import_module("moto.cognitoidp.models").CognitoIdpBackend
    original = kind.set_user_pool_mfa_config

    def wrapped(self, user_pool_id, *args, **kwargs):
        self.describe_user_pool(user_pool_id).extended_config.pop("MfaConfiguration", None)
        return original(self, user_pool_id, *args, **kwargs)

    kind.set_user_pool_mfa_config = wrapped


def follow_current_version():
    """moto treats a secret's newest version as current, even after AWSCURRENT has moved to another."""
    kind = importlib.import_module("moto.secretsmanager.models").SecretsManagerBackend
    original = kind.update_secret_version_stage

    def wrapped(self, secret_id, version_stage, remove_from_version_id, move_to_version_id):
        answer = original(self, secret_id, version_stage, remove_from_version_id, move_to_version_id)
        if version_stage == "AWSCURRENT" and move_to_version_id:
            self.secrets[secret_id].default_version_id = move_to_version_id
        return answer

    kind.update_secret_version_stage = wrapped


def fast_ec2_ids():
    """Each new EC2 region draws 2,400 IDs for its images, one digit at a time."""
    importlib.import_module("moto.ec2.utils").random_resource_id = lambda size=8: os.urandom(size).hex()[:size]


def fast_symmetric_keys():
    """moto generates an RSA key pair for each symmetric key, which cannot use it."""
    models = importlib.import_module("moto.kms.models")
    original = models.generate_private_key
    models.generate_private_key = lambda key_spec: None if key_spec == "SYMMETRIC_DEFAULT" else original(key_spec)


def backend_app(service):
    app = create_backend_app(service)
    for kind, *create in CREATES.get(service, ()):
        module, _, name = kind.rpartition(".")
        like_aws(getattr(importlib.import_module(f"moto.{module}"), name), *create)
    if service == "apigateway":
        summarize_deployments()
        repoint_stages()
        update_authorization()
    if service == "cloudwatch":
        tag_dashboards()
    if service in ("cognitoidp", "cognito-idp"):
        describe_mfa()
    if service == "dynamodb":
        streams_again()
    if service == "ec2":
        one_route_table()
        drop_subnet_associations()
        free_addresses()
        fast_ec2_ids()
    if service == "kms":
        fast_symmetric_keys()
    if service == "logs":
        drop_log_group_tags()
    if service == "rds":
        keep_subnet_groups()
        drop_cluster_backups()
    if service == "secretsmanager":
        follow_current_version()
        update_replica_keys()
    if service == "sqs":
        keep_queue_policy()
    if service == "cloudfront":
        date_distributions()
    return app


def one_lambda():
    """moto has Lambda backends with and without containers, but its CloudFormation and
    layer lookups use only the former."""
    lambdas = importlib.import_module("moto.awslambda.models")
    lambdas.LambdaBackend.invoke = lambda self, name, qualifier, body, *headers: (body or "").encode()
    importlib.import_module("moto.awslambda_simple.models").lambda_simple_backends = lambdas.lambda_backends


def less_work():
    """Avoids half of moto's work per request: listing its modules and methods, and
    creating an IAM backend in every partition to look up an access key."""
    backends, responses, iam = (importlib.import_module(f"moto.{m}") for m in ("backends", "core.responses", "iam.models"))
    modules = tuple(backends.list_of_moto_modules())
    backends.list_of_moto_modules = lambda: modules
    responses.method_names_from_class = functools.cache(responses.method_names_from_class)

    def account_of(key):
        made = ((account, b) for account, partitions in list(iam.iam_backends.items()) for b in list(partitions.values()))
        return next((account for account, b in made if key in b.access_keys), iam.DEFAULT_ACCOUNT_ID)

    iam.get_account_id_from = account_of


def quick_first_requests():
    """Avoids most of the work of a service's first request, which each fork would repeat."""
    responses, utils = (importlib.import_module(f"moto.core.{m}") for m in ("responses", "utils"))
    # Each loader and each session lists all API models on disk.
    utils.create_loader, utils.Session = functools.cache(utils.create_loader), functools.cache(utils.Session)

    # For a REST service's URLs, moto creates a client in each region, which also searches for credentials.
    def client(service, region_name):
        return types.SimpleNamespace(_service_model=utils.get_service_model(service))

    responses.boto3 = types.SimpleNamespace(client=client)
    method_urls = responses._get_method_urls
    responses._get_method_urls = lambda service, region: method_urls(service, None)

    # Each route compiles two functions that build its URL. moto calls neither.
    compile_builder = Rule._compile_builder
    Rule._compile_builder = lambda rule, append_unknown: lambda *args, **kwargs: compile_builder(rule, append_unknown)(*args, **kwargs)


gc.set_threshold(100_000)  # most objects are API models, which are never freed
one_lambda()  # before other modules import these names
number_versions()
less_work()
quick_first_requests()
moto = DomainDispatcherApplication(backend_app)
moto.debug = True


class Quiet(WSGIRequestHandler):
    def log_request(self, code="-", size="-"):
        pass


def application(environ, start_response):
    if environ["PATH_INFO"] == "/moto-api/account":
        os.environ["MOTO_ACCOUNT_ID"] = environ["QUERY_STRING"]
        start_response("204 No Content", [])
        return []
    if environ["PATH_INFO"] != "/moto-api/divide":
        return moto(environ, start_response)
    copy = divide()
    start_response("200 OK", [("Content-Length", str(len(copy))), ("Connection", "close")])
    return [copy]


def divide():
    read, write = os.pipe()
    if os.fork() == 0:
        # Only this thread survives the fork, as the child's main thread.
        os.close(read)
        server.socket.close()
        if os.getppid() == stock:
            os.setpgid(0, 0)  # so it can be killed together with its own forks
        copy = listen()
        os.write(write, f"{os.getpid()} {address_of(copy)}".encode())
        os.close(write)
        try:
            copy.serve_forever()
        finally:
            os._exit(1)
    os.close(write)
    with os.fdopen(read, "rb") as answer:
        return answer.read()


def listen():
    global server
    server = make_server("127.0.0.1", 0, application, threaded=True, request_handler=Quiet)
    threading.Thread(target=end_with_parent, daemon=True).start()
    return server


def end_with_parent():
    """Exits when the parent closes the other end of stdin."""
    while os.read(0, 1):
        pass
    os._exit(0)


def address_of(s):
    return f"http://127.0.0.1:{s.port}"


def load():
    """Does the slow first-request initialization once, before any fork."""
    responses, utils = (importlib.import_module(f"moto.core.{m}") for m in ("responses", "utils"))
    moto.app_instances["moto_api"] = backend_app("moto_api")
    for service in """apigateway awslambda cloudformation cloudfront cloudwatch dynamodb ec2 ecs elb events iam kms logs rds route53 s3
            secretsmanager sns sqs ssm stepfunctions sts""".split():
        moto.app_instances[service] = backend_app(service)
        utils.get_service_model(responses.boto3_service_name.get(service, service))
    utils.Session().get_available_services()  # for a service's first error
    for service in "apigateway", "awslambda":
        for pattern in itertools.chain(*responses._get_method_urls(service, None).values()):
            re.compile(pattern)  # fills the module's cache
    get_backend("ec2")["123456789012"]["us-east-1"].describe_vpcs()
    get_backend("iam")["123456789012"]["global"].list_roles()
    gc.freeze()  # otherwise each fork's collector dirties every page


if __name__ == "__main__":
    stock = sys.argv[1:2] == ["stock"] and os.getpid()
    if stock:
        exec(sys.argv[2], {})
        load()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # reap forks automatically
    listen()
    print("Running on", address_of(server), flush=True)
    server.serve_forever()
