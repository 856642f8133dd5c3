package commands_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

const (
	onlyInRevert  = "only a revert of drift was refused; a deploy succeeds"
	unknownWords  = "the refusal is not on record; the value is removed only if the refusal names it"
	emptyMapWords = "the read has empty maps; " + unknownWords
)

// refusingTypesWithoutACase gives the reason why a type is not in measuredUpdates.
var refusingTypesWithoutACase = map[string]string{
	"AWS::AutoScaling::ScalingPolicy":                "a step policy that becomes a simple one keeps MetricAggregationType; " + unknownWords,
	"AWS::Batch::JobDefinition":                      "a documented limit: a definition cannot leave Fargate",
	"AWS::Cassandra::Table":                          "a table that leaves provisioned billing keeps WarmThroughput; the answer to removing only the named member is not measured",
	"AWS::CloudFront::ResponseHeadersPolicy":         onlyInRevert,
	"AWS::Connect::User":                             "a documented limit: the read lacks a required member",
	"AWS::Glue::DataCatalogEncryptionSettings":       "turning encryption off needs the removal of an undeclared key, which no correction makes",
	"AWS::ImageBuilder::DistributionConfiguration":   emptyMapWords,
	"AWS::ImageBuilder::ImagePipeline":               emptyMapWords,
	"AWS::ImageBuilder::InfrastructureConfiguration": emptyMapWords,
	"AWS::KinesisAnalyticsV2::Application":           "the read spells out default settings; " + unknownWords + ", or if its object is declared",
	"AWS::Logs::Delivery":                            "a delivery to a log group reads back settings for S3; " + unknownWords,
	"AWS::RDS::OptionGroup":                          onlyInRevert,
	"AWS::VpcLattice::ServiceNetworkVpcAssociation":  "a documented limit: the read has DNS options that an update refuses",
}

func TestEveryTypeThatRefusesAPlainPatchHasAProviderACaseOrAReason(t *testing.T) {
	t.Parallel()
	text := externaldata.ReadMeasurements(t, "cc-update-measurements.json")
	var table struct {
		Rows []struct{ Type, Result string }
	}
	if err := json.Unmarshal(text, &table); err != nil {
		t.Fatal(err)
	}
	resources := awssdk.Resources()
	var refusing []string
	for _, row := range table.Rows {
		if row.Result != "refuses" {
			continue
		}
		refusing = append(refusing, row.Type)
		bySDK := slices.ContainsFunc(resources, func(r provider.Resource) bool { return r.Type == row.Type })
		_, hasCase := measuredUpdates[row.Type]
		_, hasReason := refusingTypesWithoutACase[row.Type]
		if handled := bySDK || hasCase; handled == hasReason {
			t.Errorf("%s: SDK provider %t, case %t, reason %t; want a reason only without the others", row.Type, bySDK, hasCase, hasReason)
		}
	}
	for typ := range refusingTypesWithoutACase {
		if !slices.Contains(refusing, typ) {
			t.Errorf("%s has a reason, but was not measured to refuse", typ)
		}
	}
}
