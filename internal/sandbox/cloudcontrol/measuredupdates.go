package cloudcontrol

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// AddMeasuredReads makes later creates and updates add the values that AWS was measured to read back, and
// then to refuse in an update.
func (s *Server) AddMeasuredReads() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.measuredReads = true
}

// A readBack is a value that a read returns for a property that is not set.
type readBack struct {
	property, value string // the value is JSON
	beside          string // a property that must be set, or ""
	refusal         observed.Refusal
}

const defaultTrigger = `[{"ProviderType": "CodeStarSourceConnection", "GitConfiguration": {"SourceActionName": "Source", "Push": [{"Branches": {"Includes": ["main"], "Excludes": []}}]}}]`

var readBacks = map[string]readBack{
	"AWS::AutoScaling::ScheduledAction":     {"EndTime", `"null"`, "", observed.ReadEndTime},
	"AWS::Bedrock::Flow":                    {"Definition", `{"Nodes": [{"Name": "in", "Type": "Input"}]}`, "DefinitionString", observed.ReadDefinition},
	"AWS::CodePipeline::Pipeline":           {"Triggers", defaultTrigger, "PipelineType", observed.ReadTrigger},
	"AWS::DataSync::Task":                   {"Schedule", `{}`, "", observed.ReadSchedule},
	"AWS::EC2::Volume":                      {"Iops", `100`, "", observed.ReadIops},
	"AWS::Events::EventBusPolicy":           {"Statement", `{"Effect": "Allow", "Principal": {"AWS": "111111111111"}}`, "Principal", observed.ReadStatement},
	"AWS::GuardDuty::Detector":              {"DataSources", `{"S3Logs": {"Enable": true}}`, "Features", observed.ReadDataSources},
	"AWS::KinesisVideo::SignalingChannel":   {"Tags", `[]`, "", observed.ReadEmptyTags},
	"AWS::KinesisVideo::Stream":             {"Tags", `[]`, "", observed.ReadEmptyTags},
	"AWS::OpenSearchService::Domain":        {"AIMLOptions", `{"S3VectorsEngine": {"Enabled": false}}`, "", observed.ReadAIMLOptions},
	"AWS::StepFunctions::StateMachineAlias": {"RoutingConfiguration", `[{"StateMachineVersionArn": "v", "Weight": 100}]`, "DeploymentPreference", observed.ReadRouting},
	"AWS::WAFv2::IPSet":                     {"Description", `""`, "", observed.ReadEmptyDescription},
	"AWS::WAFv2::RegexPatternSet":           {"Description", `""`, "", observed.ReadEmptyDescription},
	"AWS::WAFv2::RuleGroup":                 {"Description", `""`, "", observed.ReadEmptyDescription},
}

// valueIn returns the value that a read of the model would add, or nil.
func (b readBack) valueIn(model map[string]any) any {
	if b.property == "" || (b.beside != "" && model[b.beside] == nil) {
		return nil
	}
	wrapped, _ := decode(`{"value": ` + b.value + `}`)
	return wrapped["value"]
}

// addMeasuredReads turns a model that a handler has accepted into the one that it reads back.
func (s *Server) addMeasuredReads(typeName string, model map[string]any) {
	if !s.measuredReads {
		return
	}
	b := readBacks[typeName]
	if v := b.valueIn(model); v != nil && model[b.property] == nil {
		model[b.property] = v
	}
	switch typeName {
	case "AWS::Amplify::App":
		// The YAML is read back as the JSON of its inner list.
		if yaml, ok := model["CustomHeaders"].(string); ok {
			text, _ := json.Marshal([]string{yaml})
			model["CustomHeaders"] = string(text)
		}
	case "AWS::AutoScaling::ScheduledAction":
		cron := strings.Fields(fmt.Sprint(model["Recurrence"]))
		if len(cron) > 1 && model["StartTime"] == nil {
			model["StartTime"] = fmt.Sprintf("2030-01-01T%02s:%02s:00Z", cron[1], cron[0])
		}
	}
}

// refuseUpdate returns the failure of a type's update handler for a patched model, or nil.
func (s *Server) refuseUpdate(typeName string, model map[string]any) *handlerError {
	resources, _ := model["ComputeResources"].(map[string]any)
	onFargate := resources["Type"] == "FARGATE" || resources["Type"] == "FARGATE_SPOT"
	headers, _ := model["CustomHeaders"].(string)
	b := readBacks[typeName]
	added := b.valueIn(model)

	var refusal observed.Refusal
	switch {
	case typeName == observed.ResentUpdatePolicy.Handler && onFargate && model["UpdatePolicy"] != nil:
		refusal = observed.ResentUpdatePolicy
	case typeName == observed.ResentImportSource.Handler && model["ImportSource"] != nil:
		refusal = observed.ResentImportSource
	case typeName == observed.ResentShards.Handler && (model["NumNodeGroups"] != nil || model["NodeGroupConfiguration"] != nil):
		refusal = observed.ResentShards
	case typeName == observed.ReadCustomHeaders.Handler && strings.HasPrefix(headers, "["):
		refusal = observed.ReadCustomHeaders
	case s.measuredReads && added != nil && reflect.DeepEqual(model[b.property], added):
		refusal = b.refusal
	default:
		return nil
	}
	return &handlerError{code: refusal.Code, message: refusal.Message}
}

// refuseDroppedMember rejects a patch that removes the read-only engine version of an Athena workgroup.
func refuseDroppedMember(before, after map[string]any) error {
	version := []string{"WorkGroupConfiguration", "EngineVersion", "EffectiveEngineVersion"}
	if contains(before, version) && !contains(after, version) {
		return &exception{observed.DroppedReadOnlyMember.Code, observed.DroppedReadOnlyMember.Message}
	}
	return nil
}
