using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Workers;

/// <summary>Collects <see cref="ScriptStep"/>s and the files that they read.</summary>
/// <param name="maxBytes">The maximum number of bytes that its steps may write.</param>
internal sealed class SqlScript(long maxBytes)
{
    public long MaxBytes { get; } = maxBytes;

    public Dictionary<string, ReadOnlyMemory<byte>> Inputs { get; } = [];

    public List<ScriptResult> Results { get; } = [];

    /// <summary>Adds a file, and returns its name.</summary>
    public string Input(ReadOnlyMemory<byte> content)
    {
        var name = $"input-{Inputs.Count}";
        Inputs.Add(name, content);
        return name;
    }

    public void Files(string name, IEnumerable<string> files) => Add(ScriptStepKind.Files, name, string.Join(' ', files));

    public void View(string name, string query) => Add(ScriptStepKind.View, name, query);

    public void Table(string name, string query) => Add(ScriptStepKind.Table, name, query);

    public ScriptResult Rows(string query) => Add(ScriptStepKind.Rows, $"{ScriptStep.Outputs}/{Results.Count}", query);

    public ScriptResult Lines(string query) => Add(ScriptStepKind.Lines, $"{ScriptStep.Outputs}/{Results.Count}", query);

    public ScriptResult Number(string query) => Add(ScriptStepKind.Number, "", $"SELECT ({query})::BIGINT");

    private ScriptResult Add(ScriptStepKind kind, string name, string text)
    {
        Results.Add(new ScriptResult(new ScriptStep(kind, name, text)));
        return Results[^1];
    }
}

/// <summary>A step's output, available once its script has run.</summary>
internal sealed class ScriptResult(ScriptStep step)
{
    public ScriptStep Step { get; } = step;

    public long? Number { get; set; }

    public byte[] Bytes { get; set; } = [];
}
