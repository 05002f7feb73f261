using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Silo.Schedules;

/// <summary>The statements of a schedule. Stored runs count them, so the same text must always be split in the same way.</summary>
internal sealed class ScheduleScript(string text)
{
    private const string Tick = "$tick";
    private const int MaxTitleLength = 40;

    private readonly List<string> _statements = Split(text);

    public int Count => _statements.Count;

    /// <summary>Returns why the script could never run, as the end of a sentence about its schedule, or null.</summary>
    public string? FindProblem() => Count == 0
        ? "needs a statement that writes, such as INSERT or MERGE"
        : Enumerable.Range(0, Count).Select(ProblemOf).FirstOrDefault(problem => problem is not null);

    public SqlQuery QueryOf(int step, DateTimeOffset tick)
    {
        var usesTick = SqlToken.Read(_statements[step]).Any(token => token.Is(Tick));
        return SqlQuery.FromText(_statements[step], usesTick ? new Dictionary<string, object?> { [Tick[1..]] = tick } : null);
    }

    /// <summary>Names a statement by its number and its first words.</summary>
    public string TitleOf(int step)
    {
        var statement = _statements[step];
        var words = string.Join(' ', statement[SqlToken.Read(statement).First().Start..].Split().Where(word => word.Length > 0));
        return $"{step + 1} of {Count} ({(words.Length > MaxTitleLength ? $"{words[..MaxTitleLength]}…" : words)})";
    }

    private static List<string> Split(string text)
    {
        List<int> ends = [-1, .. SqlToken.Read(text).Where(token => token.Is(";")).Select(token => token.Start), text.Length];
        return [.. ends.Zip(ends.Skip(1), (before, end) => text[(before + 1)..end].Trim()).Where(part => SqlToken.Read(part).Any())];
    }

    private string? ProblemOf(int step)
    {
        var tokens = SqlToken.Read(_statements[step]).ToList();
        if (tokens[^1].Kind == SqlTokenKind.Unclosed)
            return $"never closes a quote or comment in its statement {TitleOf(step)}";

        if (tokens.Find(token => token.Kind == SqlTokenKind.Parameter && !token.Is(Tick)).Text is { } unknown)
            return $"has no value for {unknown} in its statement {TitleOf(step)}. The only parameter is {Tick}";

        return SqlQuery.FromText(_statements[step]).Writes
            ? null
            : $"needs a statement that writes, such as INSERT or MERGE, in place of its statement {TitleOf(step)}";
    }
}
