namespace Cluster.Sql.Protocol;

/// <summary>A query and its resource limits, sent from a silo to its query worker.</summary>
internal sealed record WorkerRequest
{
    /// <summary>The table name under which most queries read <see cref="Stored"/>.</summary>
    public const string StoredTable = "cluster parts";

    /// <summary>The column that holds a stored row's bucket.</summary>
    public const string Bucket = "cluster bucket";

    /// <summary>The folder of <see cref="Stored"/>, in that of the worker. The worker deletes it after the query.</summary>
    public const string StoredFolder = "rows";

    /// <summary>The query as SQL text, or as the tree that DuckDB's parser gives.</summary>
    public required string Text { get; init; }

    /// <summary>Whether <see cref="Text"/> is a parse tree. Such a query ignores unused parameters.</summary>
    public bool IsTree { get; init; }

    /// <summary>Whether <see cref="Text"/> is a JSON list of <see cref="ScriptStep"/>s.</summary>
    public bool IsScript { get; init; }

    /// <summary>
    /// A query that reads a table of at least this many bytes is analyzed instead of run (<see cref="WorkerFrameKind.Analysis"/>). Off by
    /// default. A tree is never run when this is set.
    /// </summary>
    public long AnalyseFrom { get; init; } = long.MaxValue;

    /// <summary>
    /// If not empty, the rows are stored under these column names instead of returned (<see cref="WorkerFrameKind.Stored"/>).
    /// </summary>
    public IReadOnlyList<string> StoreAs { get; init; } = [];

    /// <summary>
    /// The number of files that a large result is partitioned into by <see cref="Bucket"/>. By default there is no such column.
    /// </summary>
    public int Buckets { get; init; } = 1;

    /// <summary>Up to this many rows stay in one file, which the reader of each bucket scans in full.</summary>
    public long FewRows { get; init; }

    /// <summary>The size limit for stored rows.</summary>
    public long StoreBytes { get; init; }

    /// <summary>Stored rows that the query reads.</summary>
    public IReadOnlyList<RowsFile> Stored { get; init; } = [];

    /// <summary>Whether the response is <see cref="WorkerFrameKind.Names"/> if the query may read stores, tables or views.</summary>
    public bool ReportsNames { get; init; }

    /// <summary>Whether the response is always <see cref="WorkerFrameKind.Names"/>.</summary>
    public bool OnlyNames { get; init; }

    /// <summary>The query's inputs in stores. If set, the text has no relative local paths, and may omit parameters.</summary>
    public QueryInputs? Inputs { get; init; }

    /// <summary>The folder where the silo links the inputs for this worker; empty until a query has had inputs.</summary>
    public string InputFolder { get; init; } = "";

    /// <summary>Views that the query reads. Their files are in <see cref="StoredFolder"/>.</summary>
    public IReadOnlyList<ViewFile> Views { get; init; } = [];

    /// <summary>Which of the stored rows are read: those with this value in <see cref="Bucket"/>; all when it is negative.</summary>
    public int OnlyBucket { get; init; } = -1;

    /// <summary>The slice to read as <see cref="FileSlice.Table"/>, from <see cref="FileSlice.ToText"/>; empty for none.</summary>
    public string Slice { get; init; } = "";

    /// <summary>The names and types that the columns must have, see <see cref="ResultColumn.ToString"/>; none for any.</summary>
    public IReadOnlyList<string> Types { get; init; } = [];

    /// <summary>The base folder for relative paths in the query.</summary>
    public required string Folder { get; init; }

    /// <summary>The parameters: their number, then the name and the value of each, see <see cref="SqlValues"/>.</summary>
    public required byte[] Parameters { get; init; }

    /// <summary>Whether the table is wanted in Arrow's stream format, followed by a byte that is 1 if rows were left out.</summary>
    public bool AsArrow { get; init; }

    /// <summary>A <see cref="QueryOutput"/> as JSON, if the result goes to files. The table is then <see cref="WrittenRows"/>.</summary>
    public string Output { get; init; } = "";

    /// <summary>The result's columns that fill .NET decimals: by <see cref="FileColumn.Normalize"/>, or by position as in #0.</summary>
    public IReadOnlyList<string> DecimalColumns { get; init; } = [];

    public required int MaxRows { get; init; }

    public required int MaxResultBytes { get; init; }

    public required long MemoryBytes { get; init; }

    public required long SpillBytes { get; init; }

    /// <summary>How much this worker may keep as copies of text files; by default it makes none.</summary>
    public long CopyBytes { get; init; }

    public required int Threads { get; init; }

    /// <summary>The folders that may be read; none means all.</summary>
    public required IReadOnlyList<string> Folders { get; init; }

    /// <summary>The folders that any work of the silo may read; none means all. A file has to be in these, too.</summary>
    public IReadOnlyList<string> FileFolders { get; init; } = [];

    /// <summary>The silo's own files and folders, which are never read.</summary>
    public IReadOnlyList<string> Protected { get; init; } = [];

    public byte[] ToBytes()
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Text);
        writer.Write(IsTree);
        writer.Write(IsScript);
        writer.Write(AnalyseFrom);
        writer.Write(Slice);
        Write(writer, StoreAs);
        Write(writer, Types);
        writer.Write(Buckets);
        writer.Write(FewRows);
        writer.Write(StoreBytes);
        Write(writer, [.. Stored.Select(file => file.Table)]);
        Write(writer, [.. Stored.Select(file => file.Path)]);
        writer.Write(ReportsNames);
        writer.Write(OnlyNames);
        var inputs = Inputs?.ToBytes() ?? [];
        writer.Write(inputs.Length);
        writer.Write(inputs);
        writer.Write(InputFolder);
        Write(writer, [.. Views.SelectMany(view => new[] { view.Name, view.Columns, view.Path, view.SourceTypes })]);
        writer.Write(OnlyBucket);
        writer.Write(Folder);
        writer.Write(Parameters.Length);
        writer.Write(Parameters);
        writer.Write(AsArrow);
        writer.Write(Output);
        writer.Write(MaxRows);
        writer.Write(MaxResultBytes);
        writer.Write(MemoryBytes);
        writer.Write(SpillBytes);
        writer.Write(CopyBytes);
        writer.Write(Threads);
        Write(writer, Folders);
        Write(writer, FileFolders);
        Write(writer, Protected);
        Write(writer, DecimalColumns);
        return stream.ToArray();
    }

    public static WorkerRequest Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        return new WorkerRequest
        {
            Text = reader.ReadString(),
            IsTree = reader.ReadBoolean(),
            IsScript = reader.ReadBoolean(),
            AnalyseFrom = reader.ReadInt64(),
            Slice = reader.ReadString(),
            StoreAs = ReadTexts(reader),
            Types = ReadTexts(reader),
            Buckets = reader.ReadInt32(),
            FewRows = reader.ReadInt64(),
            StoreBytes = reader.ReadInt64(),
            Stored = [.. ReadTexts(reader).Zip(ReadTexts(reader), (table, path) => new RowsFile(table, path))],
            ReportsNames = reader.ReadBoolean(),
            OnlyNames = reader.ReadBoolean(),
            Inputs = QueryInputs.Read(reader.ReadBytes(reader.ReadInt32())),
            InputFolder = reader.ReadString(),
            Views = [.. ReadTexts(reader).Chunk(4).Select(view => new ViewFile(view[0], view[1], view[2], view[3]))],
            OnlyBucket = reader.ReadInt32(),
            Folder = reader.ReadString(),
            Parameters = reader.ReadBytes(reader.ReadInt32()),
            AsArrow = reader.ReadBoolean(),
            Output = reader.ReadString(),
            MaxRows = reader.ReadInt32(),
            MaxResultBytes = reader.ReadInt32(),
            MemoryBytes = reader.ReadInt64(),
            SpillBytes = reader.ReadInt64(),
            CopyBytes = reader.ReadInt64(),
            Threads = reader.ReadInt32(),
            Folders = ReadTexts(reader),
            FileFolders = ReadTexts(reader),
            Protected = ReadTexts(reader),
            DecimalColumns = ReadTexts(reader),
        };
    }

    private static void Write(BinaryWriter writer, IReadOnlyList<string> texts)
    {
        writer.Write(texts.Count);
        foreach (var text in texts)
            writer.Write(text);
    }

    private static string[] ReadTexts(BinaryReader reader)
    {
        var texts = new string[reader.ReadInt32()];
        for (var i = 0; i < texts.Length; i++)
            texts[i] = reader.ReadString();

        return texts;
    }
}

/// <summary>Rows that a worker has stored, in a file that another one reads.</summary>
/// <param name="Table">The table to which they belong. All files of a table have the same columns.</param>
/// <param name="Path">Packed rows, a Parquet file or a database of DuckDB.</param>
internal sealed record RowsFile(string Table, string Path);

/// <summary>The rows of a stream's view.</summary>
/// <param name="Name">The view's name.</param>
/// <param name="Columns">The columns, as <c>read_json</c> takes them.</param>
/// <param name="Path">A file of JSON lines.</param>
/// <param name="SourceTypes">A JSON object with the <see cref="SourceType"/> of each column that has one.</param>
internal sealed record ViewFile(string Name, string Columns, string Path, string SourceTypes)
{
    /// <summary>Stands in <see cref="Columns"/> for a decimal of .NET. DuckDB writes its own types without the space.</summary>
    public const string AnyDecimal = "DECIMAL(38, 9)";
}
