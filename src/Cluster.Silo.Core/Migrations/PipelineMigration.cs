using System.Text.RegularExpressions;

namespace Cluster.Silo.Migrations;

/// <summary>
/// Converts the written pipeline of a stream or a job. It edits the text, because a stream's build is recognized by equal text. No pattern
/// can match inside a user's string, whose quotes are escaped.
/// </summary>
internal static partial class PipelineMigration
{
    public static string Apply(string pipeline) => OperatorSuffix().Replace(pipeline, "$1\"")
        .Replace("\"Operator\":\"timedRowQuery\"", "\"Operator\":\"rowQuery\"", StringComparison.Ordinal)
        .Replace("\"Format\":\"csv\",\"EscapeFormulas\":true", "\"Format\":\"csv-escaped\"", StringComparison.Ordinal);

    /// <summary>Releases 0.3.0 to 0.5.0 stored names such as <c>group of version 0.3</c>, for the same operators.</summary>
    [GeneratedRegex(@"(""Operator"":""\w+) of version 0\.[345]""")]
    private static partial Regex OperatorSuffix();
}
