package attribute

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/partition"
)

// derive derives an attribute from the physical ID.
func (r Row) derive(name string) (string, bool) {
	id := r.PhysicalID
	if id == "" {
		return "", false
	}
	if catalog.Of(r.Type).IDAttribute == name {
		return id, true
	}
	if form := catalog.Of(r.Type).ARN; form.Service != "" && (name == "Arn" || name == form.Alias) {
		if isARN(id) {
			return id, true
		}
		return r.arn(form.Service, form.Prefix+id), true
	}
	switch r.Type {
	case "AWS::S3::Bucket":
		return r.bucket(name)
	case "AWS::IAM::Role", "AWS::IAM::User", "AWS::IAM::Group", "AWS::IAM::InstanceProfile":
		return r.iam(name)
	case "AWS::SQS::Queue":
		return r.queue(name)
	case "AWS::SNS::Topic":
		switch {
		case name == "TopicArn" && isARN(id):
			return id, true
		case name == "TopicArn":
			return r.arn("sns", id), true
		case name == "TopicName":
			return id[strings.LastIndexByte(id, ':')+1:], true
		}
	case "AWS::Events::Rule":
		return r.rule(name)
	case "AWS::Events::EventBus":
		if name == "Name" {
			return id[strings.LastIndexByte(id, '/')+1:], true
		}
	case "AWS::ECR::Repository":
		if name == "RepositoryUri" {
			return r.AccountID + ".dkr.ecr." + r.Region + "." + partition.URLSuffix(r.Region) + "/" + id, true
		}
	case "AWS::Logs::LogGroup":
		switch name {
		case "Arn":
			return r.arn("logs", "log-group:"+id+":*"), true
		case "LogGroupArn":
			return r.arn("logs", "log-group:"+id), true
		}
	case "AWS::ECS::Service":
		return r.service(name)
	case "AWS::EC2::VPC":
		if block := r.Properties.String("CidrBlock"); name == "CidrBlock" && block != "" {
			return block, true
		}
	}
	if name == "Arn" && isARN(id) && !strings.Contains(id, "|") {
		return id, true
	}
	return "", false
}

func (r Row) arn(service, resource string) string {
	return strings.Join([]string{"arn", partition.Of(r.Region), service, r.Region, r.AccountID, resource}, ":")
}

// dashedWebsiteRegions are the regions whose website host has a dash before the region.
// https://docs.aws.amazon.com/general/latest/gr/s3.html#s3_website_region_endpoints
var dashedWebsiteRegions = []string{
	"ap-northeast-1", "ap-southeast-1", "ap-southeast-2", "eu-west-1", "sa-east-1",
	"us-east-1", "us-gov-west-1", "us-west-1", "us-west-2",
}

func (r Row) bucket(name string) (string, bool) {
	id, suffix := r.PhysicalID, partition.URLSuffix(r.Region)
	switch name {
	case "Arn":
		return "arn:" + partition.Of(r.Region) + ":s3:::" + id, true
	case "DomainName":
		return id + ".s3." + suffix, true
	case "RegionalDomainName":
		return id + ".s3." + r.Region + "." + suffix, true
	case "DualStackDomainName":
		return id + ".s3.dualstack." + r.Region + "." + suffix, true
	case "WebsiteURL":
		between := "."
		if slices.Contains(dashedWebsiteRegions, r.Region) {
			between = "-"
		}
		return "http://" + id + ".s3-website" + between + r.Region + "." + suffix, true
	}
	return "", false
}

// iam derives the Arn attribute of an IAM resource. The ARN includes the resource's Path property.
func (r Row) iam(name string) (string, bool) {
	path, ok := r.Properties.Get("Path")
	if !ok {
		path = "/"
	}
	text, isText := path.(string)
	if name != "Arn" || !isText {
		return "", false
	}
	kind := map[string]string{
		"AWS::IAM::Role": "role", "AWS::IAM::User": "user", "AWS::IAM::Group": "group",
		"AWS::IAM::InstanceProfile": "instance-profile",
	}[r.Type]
	return "arn:" + partition.Of(r.Region) + ":iam::" + r.AccountID + ":" + kind + text + r.PhysicalID, true
}

// queue derives attributes from a queue URL: https://host/account/name.
func (r Row) queue(name string) (string, bool) {
	parts := strings.Split(r.PhysicalID, "/")
	if len(parts) < 5 {
		return "", false
	}
	queue, account := parts[len(parts)-1], parts[len(parts)-2]
	switch name {
	case "QueueName":
		return queue, true
	case "Arn":
		return "arn:" + partition.Of(r.Region) + ":sqs:" + r.Region + ":" + account + ":" + queue, true
	}
	return "", false
}

func (r Row) rule(name string) (string, bool) {
	id := r.PhysicalID
	if name != "Arn" {
		return "", false
	}
	if isARN(id) {
		return id, true
	}
	if bus, rule, ok := strings.Cut(id, "|"); ok {
		return r.arn("events", "rule/"+bus+"/"+rule), true
	}
	bus := r.Properties.String("EventBusName")
	if bus = bus[strings.LastIndexByte(bus, '/')+1:]; bus != "" && bus != "default" {
		return r.arn("events", "rule/"+bus+"/"+id), true
	}
	return r.arn("events", "rule/"+id), true
}

// service derives attributes from an ECS service's ID: <service ARN>|<cluster>, or <cluster
// ARN>|<service>.
func (r Row) service(name string) (string, bool) {
	first, second, ok := strings.Cut(r.PhysicalID, "|")
	if !ok {
		first = r.PhysicalID
	}
	arn := first
	if before, cluster, ok := strings.Cut(first, ":cluster/"); ok {
		arn = before + ":service/" + cluster + "/" + second
		if isARN(second) {
			arn = second
		}
	}
	if !isARN(arn) || !strings.Contains(arn, ":service/") {
		return "", false
	}
	switch name {
	case "ServiceArn":
		return arn, true
	case "Name":
		return arn[strings.LastIndexByte(arn, '/')+1:], true
	}
	return "", false
}
