"""Creates what lookups.js looks up."""
import os

import boto3

ec2, elb, kms, route53, ssm = (
    boto3.client(name, endpoint_url=os.environ["AWS_ENDPOINT_URL"]) for name in ("ec2", "elbv2", "kms", "route53", "ssm")
)
region, tags = ec2.meta.region_name, [{"Key": "Name", "Value": "main"}]
vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
ec2.create_tags(Resources=[vpc], Tags=tags)
subnets = [
    ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.0.{i}.0/24", AvailabilityZone=region + zone)["Subnet"]["SubnetId"]
    for i, zone in enumerate("babacab")
]
internet = {"GatewayId": ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]}
nat = {"NatGatewayId": ec2.create_nat_gateway(SubnetId=subnets[0])["NatGateway"]["NatGatewayId"]}
transit = {"TransitGatewayId": ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]}
routes = [(cidr, target) for target in (internet, nat, transit) for cidr in ("0.0.0.0/0", "172.16.0.0/12")]
for subnet, (cidr, target) in zip(subnets, routes):  # the last subnet uses the main table
    table = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    ec2.create_route(RouteTableId=table, DestinationCidrBlock=cidr, **target)
    ec2.associate_route_table(RouteTableId=table, SubnetId=subnet)

group = ec2.create_security_group(GroupName="web", Description="web", VpcId=vpc)["GroupId"]
balancer = elb.create_load_balancer(Name="main", Subnets=subnets[:2], SecurityGroups=[group], Tags=tags)["LoadBalancers"][0]
respond = {"Type": "fixed-response", "FixedResponseConfig": {"StatusCode": "200", "ContentType": "text/plain"}}
for port in (80, 8080):
    elb.create_listener(LoadBalancerArn=balancer["LoadBalancerArn"], Protocol="HTTP", Port=port, DefaultActions=[respond])

route53.create_hosted_zone(
    Name="example.com", CallerReference="private", HostedZoneConfig={"PrivateZone": True}, VPC={"VPCRegion": region, "VPCId": vpc}
)
route53.create_hosted_zone(Name="example.com", CallerReference="public")
kms.create_alias(AliasName="alias/main", TargetKeyId=kms.create_key()["KeyMetadata"]["KeyId"])
ssm.put_parameter(Name="/present", Type="String", Value="value")
