using System.Text;
using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Learning.Running;

/// <summary>A table's row locations and column types. Every silo that can read the files derives the same numbers.</summary>
/// <param name="Id">Identifies this table's blocks in the silos' caches.</param>
/// <param name="Files">The files in the order of their names.</param>
/// <param name="Parts">The parts that silos read as a whole, in the order of rows.</param>
/// <param name="Settings">The user's options.</param>
/// <param name="Columns">The columns. Empty until all rows have been profiled.</param>
internal sealed record TableSource(Guid Id, TableFile[] Files, TablePart[] Parts, CsvSettings Settings, SourceColumn[] Columns)
{
    private const int MaxWarnings = 10;

    /// <summary>The images or sounds that are the rows, instead of <see cref="Files"/>; null for other tables.</summary>
    public MediaFolder? Media { get; init; }

    public SourceColumn[] Columns { get => Media?.Columns ?? field; init; } = Columns;

    /// <summary>The Hive partition columns, whose values come from folder names. They follow the files' columns.</summary>
    public string[] Partitions { get; init; } = [];

    /// <summary>Warnings about edge lists, images and sounds. Each column has its own warning.</summary>
    public string[] Warnings { get; init; } = [];

    /// <summary>How many rows the table has.</summary>
    public long Rows => Parts.Length == 0 ? 0 : Parts[^1].FirstRow + Parts[^1].Range.Rows;

    /// <summary>The user's markers for missing values that are numbers; null if there are none.</summary>
    public double[]? MissingNumbers => Settings.Missing?.Select(text => FeatureText.TryNumber(text, out var number) ? number : double.NaN)
        .Where(double.IsFinite).ToArray() is [_, ..] numbers ? numbers : null;

    private string[] Names => [.. Widest(Files).Names, .. Partitions];

    /// <summary>Lists the files, detects their formats and splits them into parts.</summary>
    /// <exception cref="TableException">A file is not a table, or the files have different columns.</exception>
    /// <exception cref="InputException">A file is missing or cannot be read.</exception>
    public static async Task<TableSource> FindAsync(
        ReadTask task, LearningServices services, TrainingWorkers workers, bool isEdgeList, CancellationToken cancellationToken)
    {
        var (options, cache, partBytes) = (task.Options, services.Stores, services.Options.BlockBytes);
        var settings = new CsvSettings(
            (byte?)options.Separator, options.DecimalSign is { } sign ? sign == ',' : null, options.HasHeader, [.. options.MissingValues],
            [.. options.Categories])
        {
            DayFirst = options.DayFirst,
            Quoting = options.Quoting,
            ReadsAlignedNumbers = true,
            Texts = [.. options.Texts],
            NotMissing = [.. options.NotMissing],
            UnclearAsStrings = options.UnclearAsStrings,
            IsEdgeList = isEdgeList,
        };
        var warnings = new List<string>();
        var files = new List<TableFile>();
        var parts = new List<TablePart>();
        long rows = 0;

        // Reading a file's head or footer must not fetch the whole file into this silo's cache.
        var stores = new StoreInputs(cache.Stores, cancellationToken);
        foreach (var input in List(task, stores, cancellationToken))
        {
            var cached = input.ReadWith(cache);
            files.Add(input.IsParquet ? ParquetTableFile.Open(input) : CsvTableFile.Open(cached, settings, cancellationToken));
        }

        var widest = Widest(files);
        files = files.ConvertAll(file => file with { Places = PlacesOf(widest, file, mayLackColumns: !isEdgeList) });
        foreach (var (number, known) in (await CutWork.RunAsync(files, partBytes, workers, cancellationToken)).Index())
        {
            var (file, ranges) = known is null
                ? files[number].Cut(partBytes, warnings, cancellationToken)
                : ((CsvTableFile)files[number]).Cut(known, partBytes, warnings, cancellationToken);
            foreach (var range in ranges)
            {
                parts.Add(new TablePart(number, range, rows));
                rows += range.Rows;
            }
            files[number] = file with { File = file.File.ReadWith(cache) };
        }

        if (rows == 0)
            throw new TableException($"{files[0].File.Path} has no rows below the names of its columns.");
        if (warnings.Count - MaxWarnings is > 0 and var more)
            warnings = [.. warnings[..MaxWarnings], $"And {more:N0} more warnings."];
        var source = new TableSource(Guid.NewGuid(), [.. files], [.. parts], settings, [])
        {
            Partitions = PartitionsOf(files, task.Paths),
            Warnings = [.. warnings],
        };
        return settings.Categories!.Concat(settings.Texts).Except(source.Names).FirstOrDefault() is { } unknown
            ? throw new TableException($"The table has no column '{unknown}'. Its columns are {string.Join(", ", source.Names)}.")
            : source;
    }

    /// <summary>The size of the files, or of this many columns in memory if that is larger.</summary>
    public long Size(int columns) => Math.Max(Files.Sum(file => file.File.Length), Rows * columns * sizeof(double));

    /// <summary>Returns the table with the columns inferred from the profile of all rows.</summary>
    public TableSource With(TableProfile profile) =>
        this with { Columns = SourceColumns.Decide(Names, profile, [.. Files.Select(file => file.Surveyed(Settings))], Settings) };

    /// <summary>The table as clients see it.</summary>
    public TableSchema ToSchema() => new([.. Columns.Select(column =>
        new TableColumn(column.Name, (ColumnKind)column.Kind, column.Missing, column.Categories, column.Distinct)
        {
            HasFractions = column.HasFractions,
            IsDate = column.IsDate,
            IsFreeText = column.IsFreeText,
            Warning = column.Warning,
            Refusal = RefusalOf(column),
        })])
    {
        FileWarnings = Warnings,
        Files = Array.ConvertAll(Files, file => file.File.Path),
    };

    /// <summary>Refuses to compute with columns that have no clear meaning.</summary>
    /// <exception cref="TableException">One of them has none.</exception>
    public void ThrowIfUnclear(Func<string, bool> isUsed)
    {
        if (Columns.Where(column => isUsed(column.Name)).Select(RefusalOf).FirstOrDefault(refusal => refusal is not null) is { } first)
            throw new TableException(first);
    }

    /// <summary>The warnings about the files, and about the columns that are not dropped.</summary>
    public string[] WarningsWithout(IReadOnlyList<string> dropped) =>
        [.. Warnings, .. Columns.Where(column => !dropped.Contains(column.Name)).Select(column => column.Warning).OfType<string>()];

    /// <summary>The index of a column, or -1. Case matters only where two names differ in nothing else.</summary>
    public int IndexOf(string name)
    {
        var index = Array.FindIndex(Columns, column => column.Name == name);
        if (index >= 0)
            return index;
        index = Array.FindIndex(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return index == Array.FindLastIndex(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) ? index : -1;
    }

    /// <summary>Profiles the columns of a part.</summary>
    public TableProfile Profile(int part)
    {
        var (place, file) = (Parts[part], Files[Parts[part].File]);
        var own = file.Profile(place, Settings);
        var columns = Enumerable.Range(0, file.Places.Length + Partitions.Length);
        return TableProfile.Of(part, place.File, [.. columns.Select(index => file.Has(index) ? own[file.Places[index]] : Count(index))]);

        (ColumnProfile, ColumnSurvey) Count(int column)
        {
            var (counter, value) = (new ColumnCounter(Settings), Encoding.UTF8.GetBytes(ConstantOf(file, column) ?? ""));
            for (var row = 0; row < place.Range.Rows; row++)
                counter.See(value, place.Range.Line);
            return (counter.Profile, counter.Survey);
        }
    }

    /// <summary>The value of a column that a file lacks: that of its partition, or null.</summary>
    public string? ConstantOf(TableFile file, int column) => column < file.Places.Length
        ? null
        : HivePartitions.Of(file.File.Path).First(partition => partition.Name == Partitions[column - file.Places.Length]).Value;

    /// <summary>Loads the columns of a part.</summary>
    public double[][] Load(int part)
    {
        if (Media is not null)
            return Media.Load(Parts[part].Range);
        var (place, file) = (Parts[part], Files[Parts[part].File]);
        var inFile = Columns.Zip(file.Places).Where(column => column.Second >= 0).OrderBy(column => column.Second);
        var own = file.Load(place, Settings, [.. inFile.Select(column => column.First)]);
        return [.. Columns.Select((column, index) => file.Has(index) ? own[file.Places[index]] : Repeat(column, ConstantOf(file, index)))];

        double[] Repeat(SourceColumn column, string? text) =>
            column.IsLoaded && new ColumnLoader(column, place.File, Settings).TryRead(Encoding.UTF8.GetBytes(text ?? ""), out var value)
                ? [.. Enumerable.Repeat(value, place.Range.Rows)]
                : [];
    }

    /// <summary>Loads a column of a part as strings. Only the user's own markers mean a missing value: "None" is a word.</summary>
    public string[] LoadTexts(int part, int column)
    {
        var (place, file) = (Parts[part], Files[Parts[part].File]);
        var texts = file.Has(column)
            ? file.LoadTexts(place, Settings, file.Places[column])
            : [.. Enumerable.Repeat(ConstantOf(file, column) ?? "", place.Range.Rows)];
        return Settings.Missing is [_, ..] markers ? Array.ConvertAll(texts, text => markers.Contains(text) ? "" : text) : texts;
    }

    /// <summary>The number of the part that holds a row.</summary>
    public int PartOf(long row) => Array.FindLastIndex(Parts, part => part.FirstRow <= row);

    /// <summary>Describes a row's location, for errors.</summary>
    public string PlaceOf(long row)
    {
        var part = Parts[PartOf(row)];
        return Media?.FilesOf(part.Range)[row - part.FirstRow].Path ?? Files[part.File].PlaceOf(part.Range, row - part.FirstRow);
    }

    private string? RefusalOf(SourceColumn column) => Settings.UnclearAsStrings ? null : column.Refusal;

    private static IEnumerable<InputFile> List(ReadTask task, StoreInputs stores, CancellationToken cancellationToken)
    {
        var listed = InputListing.ListTable(task.Paths, stores, cancellationToken);
        var workbooks = new SheetChoice(task.Options.Sheet);
        return StoreInputs.InspectAll(listed, Inspect, cancellationToken).OrderBy(file => file.Path, StringComparer.Ordinal);

        InputFile Inspect(InputFile file) =>
            ParquetFiles.IsParquet(file) ? file with { IsParquet = true } : file.Inspect(task.Options.Encoding, workbooks);
    }

    // A folder that every path names explicitly, as in /runs/seed=1/train.csv, is the table's location and not a feature.
    private static string[] PartitionsOf(List<TableFile> files, IReadOnlyList<string> paths)
    {
        var (ofFiles, names) = (files.ConvertAll(file => HivePartitions.Of(file.File.Path)), Widest(files).Names);
        return [.. ofFiles[0]
            .Where(partition => !paths.All(path => HivePartitions.Of($"{path}/").Contains(partition)))
            .Select(partition => partition.Name)
            .Where(name => !names.Contains(name) && ofFiles.TrueForAll(file => file.Any(partition => partition.Name == name)))];
    }

    private static TableFile Widest(IEnumerable<TableFile> files) => files.MaxBy(file => file.Names.Length)!;

    // Maps each column of the table to its index in a file. A column that only this file has may be a renamed one.
    private static int[] PlacesOf(TableFile widest, TableFile other, bool mayLackColumns)
    {
        var (hasAll, hasHeader) = (other.Names.Length == widest.Names.Length, other is not CsvTableFile { Dialect.HasHeader: false });
        if (hasAll && (!hasHeader || other.Names.SequenceEqual(widest.Names)))
            return [.. Enumerable.Range(0, widest.Names.Length)];

        var places = Array.ConvertAll(widest.Names, name => ColumnNames.Find(name, other.Names, out var rival) is >= 0 and var place
            && rival < 0 && ColumnNames.Match(name, other.Names[place]) > NameMatch.Letters ? place : -1);
        var hasOnlyKnown = places.Where(place => place >= 0).Order().SequenceEqual(Enumerable.Range(0, other.Names.Length));
        if (hasHeader && hasOnlyKnown && (hasAll || mayLackColumns))
            return places;

        throw new TableException(
            $"{other.File.Path} has other columns than {widest.File.Path}: "
            + $"{string.Join(", ", other.Names)} instead of {string.Join(", ", widest.Names)}. Read them as two tables.");
    }
}

/// <summary>A file of a table.</summary>
/// <param name="File">The file.</param>
/// <param name="Names">The names of its columns.</param>
internal abstract record TableFile(InputFile File, string[] Names)
{
    /// <summary>The index in this file of each table column, or -1 if the file lacks it.</summary>
    public int[] Places { get; init; } = [];

    public bool Has(int column) => column < Places.Length && Places[column] >= 0;

    /// <summary>The format settings that determine how the file's values are interpreted.</summary>
    public abstract SurveyedFile Surveyed(CsvSettings settings);

    /// <summary>
    /// Cuts the file into ranges that can be read alone, of about <paramref name="bytes"/> each where the format allows it.
    /// Also returns the file with what this has shown about its rows.
    /// </summary>
    public abstract (TableFile File, IEnumerable<RowRange> Ranges) Cut(
        long bytes, List<string> warnings, CancellationToken cancellationToken);

    /// <summary>Profiles the columns of a part.</summary>
    public abstract (ColumnProfile, ColumnSurvey)[] Profile(TablePart part, CsvSettings settings);

    /// <summary>
    /// Loads the columns of a part: numbers unchanged, a category as its index in the sorted list, a missing value as NaN.
    /// </summary>
    public abstract double[][] Load(TablePart part, CsvSettings settings, SourceColumn[] columns);

    /// <summary>Loads one column of a part as strings.</summary>
    public virtual string[] LoadTexts(TablePart part, CsvSettings settings, int column) =>
        throw new TableException($"Column '{Names[column]}' of {File.Path} does not hold strings, so it cannot be read as text.");

    /// <summary>Describes the location of a row of a range, for errors.</summary>
    public abstract string PlaceOf(RowRange range, long row);
}

/// <summary>Consecutive rows of a file.</summary>
/// <param name="Position">Where they begin: the offset in a text, or the number of a row group.</param>
/// <param name="Line">The number of their first line or row in the file, from 1.</param>
/// <param name="Rows">How many rows there are.</param>
internal readonly record struct RowRange(long Position, long Line, int Rows);

/// <summary>Rows of one file.</summary>
/// <param name="File">The file's index in the table.</param>
/// <param name="Range">The rows in the file.</param>
/// <param name="FirstRow">The number of the first one in the table, from 0.</param>
internal readonly record struct TablePart(int File, RowRange Range, long FirstRow)
{
    /// <summary>The indexes within this part of the selected table rows, which must be ascending. Null selects all rows.</summary>
    public int[] RowsAmong(int[]? selected)
    {
        var first = FirstRow;
        return [.. Enumerable.Range(0, Range.Rows).Where(row => selected is null || Array.BinarySearch(selected, (int)first + row) >= 0)];
    }
}
