package strict

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox/observed"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// duplicates lists the creates that AWS rejects if their resource exists. Each rule asks the emulator,
// so it also sees resources that came from an exempt call or a backup.
var duplicates = []struct {
	creates operations
	// find returns the text that identifies the duplicate in the error message, or "".
	find func(Call) string
	with Rejection
}{
	{"ec2: AuthorizeSecurityGroupIngress AuthorizeSecurityGroupEgress", duplicateRule,
		answer(observed.SecurityGroupRuleExists)},
	{"lambda: CreateEventSourceMapping", duplicateMapping,
		answer(observed.MappingExists)},
	{"apigateway: CreateRoute", duplicateRoute,
		answer(observed.RouteKeyExists)},
	{"apigateway: PutMethod", duplicateMethod,
		answer(observed.MethodExists)},
	{"apigateway: CreateResource", duplicatePath,
		answer(observed.PathExists)},
	{"route53: ChangeResourceRecordSets", duplicateRecord,
		answer(observed.RecordExists)},
	{"route53: ChangeResourceRecordSets", recordBesideCNAME,
		answer(observed.RecordBesideCNAME)},
}

// An Emulator reads from the service and region of a call. A failed read gives an empty node.
type Emulator interface {
	Get(pathAndQuery string) *wire.Node
	Query(form url.Values) *wire.Node
}

func checkDuplicates(c Call) *Rejection {
	for _, row := range duplicates {
		if c.Emulator == nil || !row.creates.match(c) {
			continue
		}
		if found := row.find(c); found != "" {
			return row.with.about(found)
		}
	}
	return nil
}

// nodesAt returns the nodes at a path of names.
func nodesAt(n *wire.Node, names ...string) (found []*wire.Node) {
	if len(names) == 0 {
		return []*wire.Node{n}
	}
	for _, child := range n.Named(names[0]) {
		found = append(found, nodesAt(child, names[1:]...)...)
	}
	return found
}

// ruleFields has the paths of a permission's members, which differ between EC2's requests and responses.
type ruleFields struct {
	protocol, from, to string
	peers              []string
}

var (
	requestedRule = ruleFields{"IpProtocol", "FromPort", "ToPort", []string{"IpRanges.*.CidrIp", "Ipv6Ranges.*.CidrIpv6", "PrefixListIds.*.PrefixListId", "Groups.*.GroupId"}}
	describedRule = ruleFields{"ipProtocol", "fromPort", "toPort", []string{"ipRanges.*.cidrIp", "ipv6Ranges.*.cidrIpv6", "prefixListIds.*.prefixListId", "groups.*.groupId"}}
	protocolNames = map[string]string{"-1": "ALL", "1": "ICMP", "6": "TCP", "17": "UDP"}
)

// rules returns each rule of the permissions as EC2's error names it. A description is no part of that.
func (f ruleFields) rules(permissions []*wire.Node) (rules []string) {
	for _, p := range permissions {
		traffic := cmp.Or(protocolNames[p.Value(f.protocol)], strings.ToUpper(p.Value(f.protocol)))
		if traffic != "ALL" {
			traffic += fmt.Sprintf(", from port: %s, to port: %s", p.Value(f.from), p.Value(f.to))
		}
		for _, peers := range f.peers {
			for _, peer := range p.Values(peers) {
				rules = append(rules, "peer: "+peer+", "+traffic)
			}
		}
	}
	return rules
}

func duplicateRule(c Call) string {
	list := "ipPermissions"
	if c.Action == "AuthorizeSecurityGroupEgress" {
		list += "Egress"
	}
	groups := c.Emulator.Query(url.Values{"Action": {"DescribeSecurityGroups"}, "Version": {c.Body.Value("Version")}, "GroupId.1": {c.Body.Value("GroupId")}})
	var existing []string
	for _, group := range nodesAt(groups, "securityGroupInfo", "*") {
		if group.Value("groupId") == c.Body.Value("GroupId") {
			existing = describedRule.rules(nodesAt(group, list, "*"))
		}
	}
	for _, rule := range requestedRule.rules(nodesAt(c.Body, "IpPermissions", "*")) {
		if slices.Contains(existing, rule) {
			return rule
		}
	}
	return ""
}

// duplicateMapping covers queues and streams. The sources cited do not show the rule for a broker's topics.
func duplicateMapping(c Call) string {
	source := c.Body.Value("EventSourceArn")
	if source == "" || slices.ContainsFunc([]string{"Topics", "Queues", "DocumentDBEventSourceConfig"}, c.Body.Has) {
		return ""
	}
	qualifiedName := func(function string) string {
		parts := strings.Split(function, ":function:")
		return parts[len(parts)-1]
	}
	listed := c.Emulator.Get(c.HTTP.URL.Path + "?EventSourceArn=" + url.QueryEscape(source))
	for _, m := range nodesAt(listed, "EventSourceMappings", "*") {
		if qualifiedName(m.Value("FunctionArn")) == qualifiedName(c.Body.Value("FunctionName")) {
			return m.Value("UUID")
		}
	}
	return ""
}

func duplicateRoute(c Call) string {
	key := c.Body.Value("routeKey")
	if slices.Contains(c.Emulator.Get(c.HTTP.URL.Path).Values("items.*.routeKey"), key) {
		return key
	}
	return ""
}

func duplicateMethod(c Call) string { return c.Emulator.Get(c.HTTP.URL.Path).Value("httpMethod") }

func duplicatePath(c Call) string {
	part := c.Body.Value("pathPart")
	for _, r := range nodesAt(c.Emulator.Get(path.Dir(c.HTTP.URL.Path)+"?limit=500"), "item", "*") {
		if r.Value("parentId") == c.Resource && r.Value("pathPart") == part {
			return part
		}
	}
	return ""
}

// duplicateRecord applies a batch in order, so that a batch may delete a record and create it again.
func duplicateRecord(c Call) string {
	exists := map[string]bool{}
	for _, set := range nodesAt(c.Emulator.Get(c.HTTP.URL.Path), "ResourceRecordSets", "*") {
		exists[recordKey(set)] = true
	}
	for _, change := range nodesAt(c.Body, "ChangeBatch", "Changes", "*") {
		for _, set := range change.Named("ResourceRecordSet") {
			key := recordKey(set)
			if change.Value("Action") == "CREATE" && exists[key] {
				return key
			}
			exists[key] = change.Value("Action") != "DELETE"
		}
	}
	return ""
}

// recordBesideCNAME finds a change that would leave a name with both a CNAME and a record of another type.
func recordBesideCNAME(c Call) string {
	sets, zone := map[string]*wire.Node{}, ""
	for _, set := range nodesAt(c.Emulator.Get(c.HTTP.URL.Path), "ResourceRecordSets", "*") {
		sets[recordKey(set)] = set
		if set.Value("Type") == "SOA" {
			zone = recordName(set)
		}
	}
	var written []*wire.Node
	for _, change := range nodesAt(c.Body, "ChangeBatch", "Changes", "*") {
		for _, set := range change.Named("ResourceRecordSet") {
			if change.Value("Action") == "DELETE" {
				delete(sets, recordKey(set))
			} else {
				sets[recordKey(set)], written = set, append(written, set)
			}
		}
	}
	isCNAME := func(set *wire.Node) bool { return set.Value("Type") == "CNAME" }
	for _, set := range written {
		reason := "because a conflicting RRSet of type CNAME with the same DNS name already exists"
		if isCNAME(set) {
			reason = "as it conflicts with other records with the same DNS name"
		}
		for _, other := range sets {
			if recordName(other) == recordName(set) && isCNAME(other) != isCNAME(set) {
				return fmt.Sprintf("%s with DNS name %s is not permitted %s in zone %s", set.Value("Type"), recordName(set), reason, zone)
			}
		}
	}
	return ""
}

func recordName(set *wire.Node) string {
	return strings.ReplaceAll(strings.ToLower(strings.TrimSuffix(set.Value("Name"), ".")), "*", `\052`) + "."
}

// recordKey names a record set as Route 53's error does.
func recordKey(set *wire.Node) string {
	key := fmt.Sprintf("name='%s', type='%s'", recordName(set), set.Value("Type"))
	if set.Has("SetIdentifier") {
		key += fmt.Sprintf(", set-identifier='%s'", set.Value("SetIdentifier"))
	}
	return key
}
