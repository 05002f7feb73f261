using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Protocol;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Silo.Graphs;

/// <summary>A table of edges, cut into chunks that one thread reads at a time.</summary>
/// <param name="Source">The files. Its ID becomes that of the graph.</param>
/// <param name="Chunks">The numbers of each chunk's parts.</param>
/// <param name="From">The position of the column of sources.</param>
/// <param name="To">The position of the column of targets.</param>
/// <param name="Weight">The position of the column of weights, or null.</param>
/// <param name="IsUndirected">Whether edges lead in both directions.</param>
internal sealed record EdgeTable(TableSource Source, int[][] Chunks, int From, int To, int? Weight, bool IsUndirected)
{
    /// <summary>The limit on rows in a part and on edges into a vertex. Each must fit in one array.</summary>
    public const int MaxTogether = 50_000_000;

    private const int MaxRows = 1_000_000_000;
    private const int MaxChunks = 64;

    private static readonly string[] UsualFrom = ["source", "src", "from", "FromNodeId", "SrcNId"];
    private static readonly string[] UsualTo = ["target", "dst", "to", "ToNodeId", "DstNId"];

    /// <summary>Whether IDs are read as strings, because one is not an integer.</summary>
    public bool HasStrings { get; init; }

    public DeclaredGraph? Declared { get; init; }

    /// <summary>The usual size of a chunk. The sizes of blocks and of small graphs follow from it.</summary>
    public static int ChunkRows(LearningServices services) => Math.Min(services.Options.BlockBytes, MaxRows / MaxChunks);

    public static async Task<EdgeTable> FindAsync(
        ReadGraphTask task, LearningServices services, TrainingWorkers workers, CancellationToken cancellationToken)
    {
        services.Files.CheckInputs(task.Paths, cancellationToken);
        var options = task.Options;
        var source = await TableSource.FindAsync(new(task.Paths, options.Format), services, workers, isEdgeList: true, cancellationToken);
        if (source.Rows > MaxRows)
            throw new TableException($"The table has {source.Rows:N0} rows, and a graph can have {MaxRows:N0} edges. Filter it first.");
        if (source.Parts.MaxBy(part => part.Range.Rows) is { Range.Rows: > MaxTogether } large)
        {
            throw new TableException(
                $"{source.Files[large.File].File.Path} has {large.Range.Rows:N0} rows that can only be read together, and the limit is "
                + $"{MaxTogether:N0}. Split the file, or write it as uncompressed CSV.");
        }

        var file = source.Files[0];
        var from = ColumnOf(file, options.From ?? Usual(file, UsualFrom, 0));
        var to = ColumnOf(file, options.To ?? Usual(file, UsualTo, 1));
        if (from == to)
            throw new TableException($"Column '{file.Names[from]}' cannot hold both ends of the edges. Name two columns (--from, --to).");

        // Give each silo the same number of chunks.
        var (count, silos) = ((source.Rows - 1) / ChunkRows(services) + 1, Math.Max(1, services.Hosts.Active.Count));
        count = count <= silos ? count : (Math.Min(count, MaxChunks) + silos - 1) / silos * silos;
        var rows = source.Rows / count + 1;
        var chunks = source.Parts.Index().GroupBy(part => part.Item.FirstRow / rows, part => part.Index).Select(chunk => chunk.ToArray());
        var declared = DeclaredGraph.Of(source);
        return new EdgeTable(
            source with { Warnings = [.. source.Warnings, .. declared?.Warnings(options.Undirected) ?? []] }, [.. chunks], from, to,
            WeightOf(file, options.Weight, from, to), options.Undirected || declared is { Header.IsUndirected: true })
        {
            Declared = declared,
        };
    }

    public string PlaceOf(int chunk, int row) => Source.PlaceOf(Source.Parts[Chunks[chunk][0]].FirstRow + row);

    /// <summary>Reads the vertices of a chunk's rows. Returns null if they must be read as strings.</summary>
    public EdgeRows? Read(int chunk, long maxBytes, CancellationToken cancellationToken)
    {
        var edges = new EdgeCollector(PartsOf(chunk, cancellationToken).Sum(part => part.Range.Rows), HasStrings, Source.Settings)
        {
            SecondSide = Declared is { Header.IsBipartite: true } ? (From < To ? 1 : 0) : null,
        };
        foreach (var part in PartsOf(chunk, cancellationToken))
        {
            if (!VertexFields.TryRead(Source.Files[part.File], part.Range, [From, To], edges))
                return null;

            // One chunk of long IDs can fill the heap.
            if (edges.VertexBytes > maxBytes)
                throw FoundVertices.TooMany(edges.Vertices, maxBytes);
        }

        return edges.Complete(IsUndirected);
    }

    /// <summary>Profiles the weight column of a part, to detect its number format.</summary>
    public TableProfile ProfileWeights(int number)
    {
        var (part, file) = (Source.Parts[number], Source.Files[Source.Parts[number].File]);
        return TableProfile.Of(number, part.File, [file.Profile(part, Source.Settings)[file.Places[Weight!.Value]]]);
    }

    /// <summary>Decides how to read the weights. The other columns may hold anything.</summary>
    public SourceColumn DecideWeights(TableProfile profile)
    {
        var name = Source.Files[0].Names[Weight!.Value];
        var files = Array.ConvertAll(Source.Files, file => file.Surveyed(Source.Settings));
        var column = SourceColumns.Decide([name], profile, files, Source.Settings)[0];
        if (column.Refusal is { } refusal)
            throw new TableException(refusal);
        return column.Kind == SourceColumnKind.Number && !column.Forms[0].IsDate ? column : throw new TableException(
            $"Column '{name}' does not hold only numbers, so it cannot be the weight. Correct it, or name another column.");
    }

    public double[] ReadWeights(int chunk, SourceColumn column, CancellationToken cancellationToken)
    {
        var (weights, skipped) = (new List<double>(), column with { Kind = SourceColumnKind.Empty });
        foreach (var part in PartsOf(chunk, cancellationToken))
        {
            var (file, place) = (Source.Files[part.File], Source.Files[part.File].Places[Weight!.Value]);
            weights.AddRange(file.Load(part, Source.Settings, [.. file.Names.Select((_, i) => i == place ? column : skipped)])[place]);
        }
        return [.. weights];
    }

    // Unknown headers are not matched by position: the row may be the first edge of a file with string IDs, and would be lost.
    private static string Usual(TableFile file, string[] usual, int position) =>
        file.Names.Length > 1 && file is CsvTableFile { Dialect.HasHeader: false } ? file.Names[position]
        : Array.FindAll(file.Names, name => usual.Contains(name, StringComparer.OrdinalIgnoreCase)) is [var exact] ? exact
        : Array.FindAll(file.Names, name => usual.Contains(name.TrimStart('#', '%', ' '), StringComparer.OrdinalIgnoreCase)) is [var found]
            ? found
        : file is CsvTableFile { Dialect.HasCommentHeader: true, Names.Length: 2 } ? file.Names[position]
        : throw new TableException(
            $"The table has the columns {string.Join(", ", file.Names)}. Name the two that hold the vertices (GraphOptions.From and To; "
            + "--from and --to)." + (file is CsvTableFile ? " If the first row is an edge, say so (HasHeader = false; --no-header)." : ""));

    private static int? WeightOf(TableFile file, string? name, int from, int to)
    {
        if (name is not null)
            return name.Length == 0 ? null : ColumnOf(file, name);

        var usual = Array.FindIndex(file.Names, header => header.Equals("weight", StringComparison.OrdinalIgnoreCase));
        return usual < 0 || usual == from || usual == to ? null : usual;
    }

    private static int ColumnOf(TableFile file, string name) => ColumnNames.Find(name, file.Names, out var rival) is >= 0 and var column
        ? rival < 0 ? column : throw new TableException(
            $"'{name}' may mean '{file.Names[column]}' or '{file.Names[rival]}'. Spell it exactly.")
        : throw new TableException($"The table has no column '{name}'. Its columns are {string.Join(", ", file.Names)}.");

    private IEnumerable<TablePart> PartsOf(int chunk, CancellationToken cancellationToken)
    {
        foreach (var part in Chunks[chunk])
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return Source.Parts[part];
        }
    }
}
