using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;

namespace Cluster.Silo.Migrations;

/// <summary>Converts the record of a job. Releases up to 0.5.0 stored a pipeline as a map-reduce job, with the plan in a setting.</summary>
internal static class JobMigration
{
    private const string PlanSetting = "cluster.pipeline";

    public static string Apply(string json)
    {
        if (!json.Contains(PlanSetting, StringComparison.Ordinal))
            return json;

        // A new record always has the property Pipeline, so a user's own setting of that name stays a setting.
        var job = JsonNode.Parse(json)!;
        var spec = job["Spec"]!.AsObject();
        if (spec.ContainsKey("Pipeline") || (string?)spec["Settings"]![PlanSetting] is not { } stored)
            return json;

        var plan = PipelinePlan.Read(PipelineMigration.Apply(stored));
        spec["Pipeline"] = (plan with { CountsWords = (string?)spec["Mapper"] == "Cluster.Data.WordCountMapper" }).Write();
        (spec["Mapper"], spec["Reducer"], spec["Settings"]) = ("", "", new JsonObject());
        return job.ToJsonString();
    }
}
