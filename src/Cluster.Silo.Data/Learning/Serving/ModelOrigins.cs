using Cluster.Learning.Protocol;

namespace Cluster.Learning.Serving;

/// <summary>Records what a published version takes and predicts, and finds the changes that break its callers.</summary>
internal static class ModelOrigins
{
    private const int MaxNames = 10;

    public static ModelOrigin Of(ModelDescription model, ModelUpload upload) => new(
        model.Report?.Target is { Length: > 0 } target ? target : null,
        model.Inputs.Select(input => input.Name).ToArray(),
        upload.Source,
        model.Report?.Rows,
        upload.Scores ?? new Dictionary<string, double>(),
        Array.Empty<string>());

    public static IEnumerable<string> Changes(int replaced, ModelOrigin before, ModelOrigin after)
    {
        var remedy = $"Update the callers, or serve version {replaced} again (cluster learning use).";
        // A model from another tool does not name its target.
        if (before.Rows is not null && after.Rows is not null && !StringComparer.OrdinalIgnoreCase.Equals(before.Target, after.Target))
            yield return $"The target has changed from {TargetOf(before)} to {TargetOf(after)}. {remedy}";

        string[] changes = [.. Only("added", after, before), .. Only("removed", before, after)];
        if (changes.Length > 0)
            yield return $"The inputs have changed: {string.Join("; ", changes)}. {remedy}";
    }

    private static string TargetOf(ModelOrigin model) => model.Target is null ? "none" : $"'{model.Target}'";

    private static string[] Only(string verb, ModelOrigin one, ModelOrigin other) =>
        one.Inputs.Except(other.Inputs, StringComparer.OrdinalIgnoreCase).ToList() is [_, ..] names
            ? [$"{verb} {string.Join(", ", names.Take(MaxNames))}{(names.Count > MaxNames ? " and others" : "")}"]
            : [];
}
