namespace Cluster.TestKit;

/// <summary>
/// The options, routes and JSON fields that users' programs rely on, one per line in a file under <c>tests/data/released</c>. The format is
/// <c>PLACE: NAME TYPE</c>. A trailing <c>?</c> marks a result that may be null or omitted, and a trailing <c>!</c> marks a required input.
/// </summary>
/// <remarks>
/// New names are allowed. Run the test with CLUSTER_ADD_RELEASED_NAMES=1 to add them to the file. From then on they must stay compatible.
/// </remarks>
internal sealed class ReleasedNames
{
    private const string Separator = ": ";
    private readonly string _path;
    private readonly IReadOnlyList<string> _lines;

    public ReleasedNames(IReadOnlyList<string> lines, string path = "") => (_path, _lines) = (path, lines);

    public static ReleasedNames Read(string file)
    {
        var path = Path.Combine(Repository.Root, "tests", "data", "released", file);
        return new(File.ReadAllLines(path), path);
    }

    /// <summary>The names of one place.</summary>
    public IEnumerable<string> Of(string place) =>
        _lines.Where(line => line.StartsWith(place + Separator, StringComparison.Ordinal))
            .Select(line => line[(place.Length + Separator.Length)..]);

    /// <summary>Fails if a name was removed or changed its type, or if an input became required.</summary>
    public void AssertKept(IEnumerable<string> today)
    {
        var now = today.ToHashSet(StringComparer.Ordinal);
        Assert.Empty(Broken(now));
        if (Environment.GetEnvironmentVariable("CLUSTER_ADD_RELEASED_NAMES") == "1")
            File.WriteAllText(_path, string.Concat(_lines.Union(now).Order(StringComparer.Ordinal).Select(line => line + "\n")));
    }

    /// <summary>Describes each breaking change.</summary>
    public IEnumerable<string> Broken(IReadOnlySet<string> now)
    {
        var places = _lines.Select(Place).ToHashSet(StringComparer.Ordinal);
        var known = _lines.ToHashSet(StringComparer.Ordinal);
        return _lines.Where(line => !now.Contains(line) && !(line[^1] is '?' or '!' && now.Contains(line[..^1])))
            .Select(line => $"gone or changed: {line}")
            .Concat(now.Where(line => line[^1] == '!' && !known.Contains(line) && places.Contains(Place(line)))
                .Select(line => $"now has to be given: {line}"));
    }

    public static string Line(string place, string name) => place + Separator + name;

    private static string Place(string line) => line[..line.IndexOf(Separator, StringComparison.Ordinal)];
}
