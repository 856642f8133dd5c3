package lifecycle_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// launched declares a launch template and a reader of its latest version.
func launched(size string) []string {
	return []string{
		resource("Group", "AWS::EC2::SecurityGroup", `"GroupName": "web", "GroupDescription": "web"`),
		resource("Template", "AWS::EC2::LaunchTemplate", `"LaunchTemplateData": {"InstanceType": "t3.`+size+`", "SecurityGroupIds": [{"Fn::GetAtt": ["Group", "GroupId"]}]}`),
		enginetest.UserOf(`{"Fn::GetAtt": ["Template", "LatestVersionNumber"]}`),
	}
}

func startLaunched(t *testing.T) *enginetest.Stack {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(launched("micro")...)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.ThenQueue(launched("large")...)...)
	return s
}

// wantLaunched checks the version of the launch template that its reader has.
func wantLaunched(s *enginetest.Stack, size string) {
	s.T.Helper()
	version := enginetest.Must(ec2.NewFromConfig(s.Config()).DescribeLaunchTemplateVersions(s.T.Context(), &ec2.DescribeLaunchTemplateVersionsInput{
		LaunchTemplateId: s.IDOf("Template"), Versions: []string{s.Parameter("User")},
	})).LaunchTemplateVersions[0]
	data := version.LaunchTemplateData
	if !strings.HasSuffix(string(data.InstanceType), size) || !slices.Equal(data.SecurityGroupIds, []string{*s.IDOf("Group")}) {
		s.T.Errorf("version %d has %s and %s; want %s and %s\n%s", *version.VersionNumber, data.InstanceType, data.SecurityGroupIds, size, *s.IDOf("Group"), &s.Output)
	}
}

// CloudFormation leaves the readers on the earlier version too (cdkd issue 9140).
func TestReadersOfARevertedLaunchTemplatePlanNoChange(t *testing.T) {
	t.Parallel()
	for name, failAndUndo := range map[string]func(*enginetest.Stack){
		"automatic rollback": (*enginetest.Stack).FailAndRollBack,
		"rollback command": func(s *enginetest.Stack) {
			s.FailDeploy()
			s.Want(s.Rollback(), result.Success)
		},
		"interrupted update": func(s *enginetest.Stack) {
			s.CancelAt("CreateLaunchTemplateVersion", (*enginetest.Process).Deploy)
			s.Want(s.Rollback(), result.Success)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startLaunched(t)
			failAndUndo(s)
			s.Declare(launched("micro")...)
			s.Want(s.Process().Deploy(), result.NoChange)
			wantLaunched(s, "micro")
			s.Declare(launched("small")...)
			s.Want(s.Process().Deploy(), result.Success)
			wantLaunched(s, "small")
		})
	}
}

func TestReadersOfARevertedLaunchTemplateLeaveAVersionThatNamesADeletedGroup(t *testing.T) {
	s := startLaunched(t)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	s.Edit(`"GroupDescription": "web"`, `"GroupDescription": "site"`)
	s.Want(s.Process().Recreate("Group"), result.Failed)
	s.Declare(launched("micro")...)
	s.Want(s.Process().Deploy(), result.Success)
	wantLaunched(s, "micro")
}
