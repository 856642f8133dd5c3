package cloudcontrol

import "github.com/org/cdkd-action/internal/sandbox/observed"

// badNames lists the types whose handler was measured to make up a name that the service refuses.
var badNames = map[string]struct {
	property string
	oneIn    int
	refusal  observed.Refusal
}{
	"AWS::DAX::ParameterGroup":            {"ParameterGroupName", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DAX::SubnetGroup":               {"SubnetGroupName", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DMS::Certificate":               {"CertificateIdentifier", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DMS::Endpoint":                  {"EndpointIdentifier", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DMS::EventSubscription":         {"SubscriptionName", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DocDB::DBClusterParameterGroup": {"Name", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::DocDB::EventSubscription":       {"SubscriptionName", 4, observed.HandlerNameBeginsWithDigit},
	"AWS::ECS::Daemon":                    {"DaemonName", 1, observed.HandlerNameInvalid},
	"AWS::VpcLattice::Service":            {"Name", 1, observed.HandlerNameInvalid},
	"AWS::VpcLattice::TargetGroup":        {"Name", 1, observed.HandlerNameInvalid},
}

// refuseHandlerName returns the failure of a create that leaves the name to such a handler, or nil.
// If only some creates of a type fail, its first is one of them.
func (s *Server) refuseHandlerName(typeName, desiredState string) *handlerError {
	rule, listed := badNames[typeName]
	model, err := decode(desiredState) // only a create has one
	if !listed || err != nil || model[rule.property] != nil {
		return nil
	}
	earlier := 0
	for _, q := range s.requests {
		if q.operation == "CREATE" && q.t.Name == typeName {
			earlier++
		}
	}
	if earlier%rule.oneIn != 0 {
		return nil
	}
	return &handlerError{code: rule.refusal.Code, message: rule.refusal.Message}
}
