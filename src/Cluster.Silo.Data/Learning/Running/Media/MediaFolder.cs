using System.Runtime.CompilerServices;
using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo.Files;

namespace Cluster.Learning.Running;

/// <summary>A folder as a table with one row per file. Trainers see a column per decoded value; users see one tensor column.</summary>
/// <param name="Root">The folder, with a trailing slash.</param>
/// <param name="Files">The file of each row, shuffled across classes.</param>
/// <param name="Format">How files are decoded.</param>
/// <param name="Decoders">The decoders of this silo.</param>
internal sealed record MediaFolder(string Root, InputFile[] Files, MediaFormat Format, MediaDecoders Decoders) : IKept
{
    public const int MaxFeatures = 16_384;

    private const string Label = "label";
    private const int MaxFileBytes = 256 << 20;

    // Each silo builds the columns itself, because they can take megabytes.
    private static readonly ConditionalWeakTable<MediaFolder, SourceColumn[]> MadeColumns = [];

    /// <summary>The sorted names of the subfolders; none if the table has no label.</summary>
    public string[] Classes { get; init; } = [];

    /// <summary>The index of the first column of decoded values.</summary>
    public int FirstValue => Classes.Length == 0 ? 1 : 2;

    public SourceColumn[] Columns => MadeColumns.GetValue(this, static folder => [.. folder.MakeColumns()]);

    public static string WithSlashes(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>Transposes decoded files into columns.</summary>
    public static double[][] ToColumns(float[][] rows)
    {
        var columns = new double[rows[0].Length][];
        for (var place = 0; place < columns.Length; place++)
        {
            var column = columns[place] = new double[rows.Length];
            for (var row = 0; row < column.Length; row++)
                column[row] = rows[row][place];
        }
        return columns;
    }

    public string NameOf(InputFile file) => WithSlashes(file.Path[Root.Length..]);

    public string? LabelOf(InputFile file) => NameOf(file).Split('/') is [var label, _, ..] ? label : null;

    public InputFile[] FilesOf(RowRange range) => Files.AsSpan((int)range.Position, range.Rows).ToArray();

    /// <summary>Selects all rows in the order of their names, which splits and lists of predictions follow.</summary>
    public RowPart ByName() =>
        new(0, 0, false, false, Places: [.. Enumerable.Range(0, Files.Length).OrderBy(row => NameOf(Files[row]), StringComparer.Ordinal)]);

    public TableSchema ToSchema() => new(
    [
        .. MakeColumns().Take(FirstValue).Select(one => new TableColumn(one.Name, (ColumnKind)one.Kind, 0, one.Categories, one.Distinct)),
        new TableColumn(Format.Column, ColumnKind.Tensor, 0, [], null),
    ]);

    /// <summary>Returns the table with the decoded values as its only features, matching the model's single input.</summary>
    public OpenTable ForTraining(OpenTable table, IReadOnlyList<PipelineStep> steps, string target)
    {
        if (Format.Values > MaxFeatures)
        {
            throw new TableException(
                $"Each {Format.Column} has {Format.Values:N0} numbers, and training takes up to {MaxFeatures:N0}. "
                + $"Read the folder with {(Format is ImageFormat ? "a smaller Width and Height" : "fewer Seconds, or 1 to 40 MelBands")}.");
        }
        if (steps[^1] is not UnsupervisedEstimator && target != Label)
            throw new TableException($"The target of a folder is the column '{Label}', which needs a subfolder for each class.");
        if (steps[0] is ColumnTransformer || steps[^1] is IWeighted { SampleWeight: not null } || table.Dropped.Contains(Format.Column))
        {
            throw new TableException(
                $"Column '{Format.Column}' is the only feature of a folder. Keep it, and use no ColumnTransformer or SampleWeight.");
        }
        return table with { Dropped = [Label] };
    }

    /// <summary>Loads the columns of some rows.</summary>
    public double[][] Load(RowRange range) => Load(range, Array.ConvertAll(FilesOf(range), Decode));

    /// <summary>The columns of some rows that are already decoded.</summary>
    public double[][] Load(RowRange range, float[][] rows) => Classes.Length == 0
        ? [[], .. ToColumns(rows)]
        : [[], [.. FilesOf(range).Select(file => Array.IndexOf(Classes, LabelOf(file)))], .. ToColumns(rows)];

    public float[] Decode(InputFile file)
    {
        try
        {
            return Decode(file, []);
        }
        catch (InvalidDataException e)
        {
            throw new TableException($"{file.Path} {e.Message}", e);
        }
    }

    /// <inheritdoc cref="MediaDecoders.Decode"/>
    public float[] Decode(InputFile file, List<string> warnings)
    {
        if (file.Length is 0 or > MaxFileBytes)
            throw new InvalidDataException(file.Length == 0 ? "is empty." : $"has more than {MaxFileBytes >> 20} MiB.");
        var bytes = new byte[file.Length];
        file.ReadAt(bytes, 0);
        file.ThrowIfChanged();
        return Decoders.Decode(bytes, Format, warnings);
    }

    private IEnumerable<SourceColumn> MakeColumns()
    {
        yield return new("file", SourceColumnKind.RowNames, 0, [], null);
        if (Classes.Length > 0)
            yield return new(Label, SourceColumnKind.Category, 0, Classes, Classes.Length);
        foreach (var place in Enumerable.Range(0, Format.Values))
            yield return new($"{Format.Column}_{place}", SourceColumnKind.Number, 0, [], null) { HasFractions = true };
    }
}
