"""The calls and settings that the typical apps need and moto lacks, as AWS's API references describe them."""

import json
from urllib.parse import unquote

from moto import settings
from moto.apigateway import urls as apigateway_urls
from moto.apigateway.responses import APIGatewayResponse
from moto.appsync import urls as appsync_urls
from moto.appsync.responses import AppSyncResponse
from moto.cloudfront.models import Invalidation
from moto.cloudwatch.responses import CloudWatchResponse
from moto.cognitoidp.models import CognitoIdpUserPool
from moto.core.responses import ActionResult, EmptyResult
from moto.core.utils import camelcase_to_underscores
from moto.ecs.models import EC2ContainerServiceBackend
from moto.ecs.responses import EC2ContainerServiceResponse
from moto.efs.models import AccessPoint
from moto.elbv2.models import FakeLoadBalancer
from moto.rds.responses import RDSResponse
from moto.route53.models import ChangeList


def patch(kind):
    """Adds or replaces a method. The function's second parameter gets the method that it replaces."""

    def install(function):
        original = getattr(kind, function.__name__, None)
        setattr(kind, function.__name__, lambda self, *args, **kwargs: function(self, original, *args, **kwargs))

    return install


# ACM issues a certificate at once.
settings.ACM_VALIDATION_WAIT = -1


# The tags of a REST API. moto has only those of a stage.
apigateway_urls.url_paths["{0}/tags/(?P<resourceArn>.+)$"] = APIGatewayResponse.dispatch


def tagged(self):
    api, _, stage = unquote(self.path).partition("/restapis/")[2].partition("/stages/")
    owner = self.backend.get_stage(api, stage) if stage else self.backend.get_rest_api(api)
    owner.tags = owner.tags or {}
    return owner.tags


@patch(APIGatewayResponse)
def tag_resource(self, _):
    tagged(self).update(self._get_param("tags"))
    return "{}"


@patch(APIGatewayResponse)
def untag_resource(self, _):
    for key in self.querystring["tagKeys"]:
        tagged(self).pop(key, None)
    return "{}"


# AppSync's data sources, functions and resolvers.
def add_graph_part(member, collection, key_of):
    """key_of returns a part's last path segment and its generated members."""
    stored = {}  # by path

    def folder(self):
        return self.path.partition(f"/{collection}")[0] + f"/{collection}/"

    def found(action):
        def serve(self):
            if self.path not in stored:
                return 404, {"status": 404, "X-Amzn-ErrorType": "NotFoundException"}, json.dumps({"message": f"{self.path} not found"})
            return action(self)

        return serve

    def put(self, path, fixed):
        stored[path] = fixed, {**json.loads(self.body), **fixed}
        return json.dumps({member: stored[path][1]})

    def create(self):
        arn = f"arn:aws:appsync:{self.region}:{self.current_account}:{folder(self).removeprefix('/v1/')}"
        key, fixed = key_of(json.loads(self.body), arn)
        if folder(self) + key in stored:
            return 400, {"status": 400, "X-Amzn-ErrorType": "BadRequestException"}, json.dumps({"message": f"{key} already exists"})
        return put(self, folder(self) + key, fixed)

    def delete(self):
        del stored[self.path]
        return "{}"

    name = camelcase_to_underscores(member.removesuffix("Configuration"))
    plural = member.removesuffix("Configuration") + "s"
    for method, function in {
        f"create_{name}": create,
        f"get_{name}": found(lambda self: json.dumps({member: stored[self.path][1]})),
        f"update_{name}": found(lambda self: put(self, self.path, stored[self.path][0])),
        f"delete_{name}": found(delete),
        f"list_{name}s": lambda self: json.dumps({plural: [part for path, (_, part) in stored.items() if path.startswith(folder(self))]}),
    }.items():
        setattr(AppSyncResponse, method, function)


add_graph_part("dataSource", "datasources", lambda p, arn: (p["name"], {"name": p["name"], "dataSourceArn": arn + p["name"]}))
add_graph_part("functionConfiguration", "functions", lambda p, arn: (p["name"], {"functionId": p["name"], "functionArn": arn + p["name"]}))
add_graph_part("resolver", "resolvers", lambda p, arn: (p["fieldName"], {"fieldName": p["fieldName"], "resolverArn": arn + p["fieldName"]}))
appsync_urls.url_paths["{0}/v1/apis/(?P<api_id>[^/]+)/(?P<part>[df].+)$"] = AppSyncResponse.dispatch


# CloudFront's spelling of an invalidation's status.
@patch(Invalidation)
def __init__(self, original, *args, **kwargs):
    original(self, *args, **kwargs)
    self.status = "Completed"


# CloudWatch's composite alarms.
@patch(CloudWatchResponse)
def put_composite_alarm(self, _):
    unused = "namespace metric_name comparison_operator evaluation_periods period threshold statistic dimensions".split()
    self.cloudwatch_backend.put_metric_alarm(
        name=self._get_param("AlarmName"),
        description=self._get_param("AlarmDescription"),
        alarm_actions=self._get_param("AlarmActions", []),
        rule=self._get_param("AlarmRule"),
        tags=self._get_param("Tags", []),
        **{**dict.fromkeys(unused), "dimensions": []},
    )
    return EmptyResult()


# An update keeps a user pool's immutable settings, and its tags unless it has others.
@patch(CognitoIdpUserPool)
def update_extended_config(self, original, config):
    earlier = getattr(self, "extended_config", {})
    kept = {name: earlier[name] for name in ("UsernameAttributes", "UserPoolTags") if name in earlier}
    original(self, {**kept, **(config or {})})


# ECS keeps a service's deployment configuration, and completes each rollout at once.
def roll_out(self, original):
    answer = original(self)
    service = answer.result["service"]
    given = self._get_param("deploymentConfiguration") or {}
    service.deployment_configuration = {**getattr(service, "kept_configuration", {}), **given}
    service.kept_configuration = service.deployment_configuration
    service.running_count, service.pending_count = service.desired_count, 0
    service.deployments[0].update(
        rolloutState="COMPLETED", taskDefinition=service.task_definition, runningCount=service.desired_count, desiredCount=service.desired_count, pendingCount=0
    )
    return answer


@patch(EC2ContainerServiceResponse)
def create_service(self, original):
    return roll_out(self, original)


@patch(EC2ContainerServiceResponse)
def update_service(self, original):
    return roll_out(self, original)


@patch(EC2ContainerServiceBackend)
def list_clusters(self, _):
    return [cluster.arn for cluster in self.clusters.values() if cluster.status == "ACTIVE"]


# The ID of an EFS access point has 17 digits, which Lambda requires.
@patch(AccessPoint)
def __init__(self, original, *args, **kwargs):
    original(self, *args, **kwargs)
    self.access_point_id += "0" * 9
    self.access_point_arn += "0" * 9


# A load balancer's default idle timeout.
@patch(FakeLoadBalancer)
def __init__(self, original, *args, **kwargs):
    original(self, *args, **kwargs)
    self.attrs["idle_timeout.timeout_seconds"] = "60"


# The target group of an RDS proxy. Cloud Control creates the proxy, so moto does not know it.
pools = {}  # by the proxy's name


def target_group(self):
    name = self.params.get("DBProxyName")
    pool = pools.setdefault(name, {"MaxConnectionsPercent": 100, "MaxIdleConnectionsPercent": 50, "ConnectionBorrowTimeout": 120})
    return {"DBProxyName": name, "TargetGroupName": "default", "IsDefault": True, "Status": "available", "ConnectionPoolConfig": pool}


@patch(RDSResponse)
def describe_db_proxy_target_groups(self, _):
    return ActionResult({"TargetGroups": [target_group(self)]})


@patch(RDSResponse)
def modify_db_proxy_target_group(self, _):
    group = target_group(self)
    pool, given = group["ConnectionPoolConfig"], self.params["ConnectionPoolConfig"]
    pool.update({name: given.get(name, value) for name, value in pool.items()})
    return ActionResult({"DBProxyTargetGroup": group})


@patch(RDSResponse)
def describe_db_proxies(self, _):
    return ActionResult({"DBProxies": [{"DBProxyName": self.params.get("DBProxyName"), "EngineFamily": "POSTGRESQL"}]})


def unless_target_group(self, original):
    return EmptyResult() if ":dbproxytargetgroup/" in self.params["ResourceName"] else original(self)


@patch(RDSResponse)
def add_tags_to_resource(self, original):
    return unless_target_group(self, original)


@patch(RDSResponse)
def remove_tags_from_resource(self, original):
    return unless_target_group(self, original)


# moto refuses to create a record that was deleted. The strict sandbox refuses the real duplicates.
@patch(ChangeList)
def __contains__(self, original, change):
    return False
