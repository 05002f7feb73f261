using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>A table, or a subset of its rows, stored in files that the silos read. Rows are numbered in file name order.</summary>
public sealed class LearningTable
{
    private readonly TableRows _rows;

    internal LearningTable(LearningWork work, TableRows rows, TableSchema schema, long count)
    {
        Work = work;
        _rows = rows;
        Schema = schema;
        Rows = count;
    }

    /// <summary>Gets the columns. The schema describes all rows in the files, even if this table is a subset.</summary>
    public TableSchema Schema { get; }

    /// <summary>Gets the number of rows in the table.</summary>
    public long Rows { get; }

    /// <summary>
    /// Gets advice on data that a model may learn little from, such as a column whose values are all distinct. Dropping a column removes
    /// its warning.
    /// </summary>
    public IReadOnlyList<string> Warnings =>
        [.. Schema.FileWarnings ?? [], .. Schema.Columns.Select(column => column.Warning).OfType<string>()];

    /// <summary>Gets the files that hold the rows. Empty for a query, images and sounds.</summary>
    public IReadOnlyList<string> Files => Schema.Files ?? [];

    internal LearningWork Work { get; }

    internal TableRows Selected => _rows;

    /// <summary>
    /// Returns the table without the given columns. Use it for columns that do not help predict the target, such as names and IDs.
    /// </summary>
    /// <exception cref="ArgumentException">A column does not exist.</exception>
    public LearningTable Drop(params IReadOnlyList<string> columns)
    {
        ArgumentNullException.ThrowIfNull(columns);
        var names = columns.Select(name => Schema.Find(name).Name).ToList();
        var schema = Schema with { Columns = [.. Schema.Columns.Where(column => !names.Contains(column.Name))] };
        return new LearningTable(Work, _rows with { Dropped = [.. _rows.Dropped, .. names] }, schema, Rows);
    }

    /// <summary>Returns the rows that have a value in the given column. A target column must have a value in every row.</summary>
    /// <exception cref="ArgumentException">The column does not exist, or no row has a value in it.</exception>
    /// <exception cref="LearningFailedException">The column has no clear meaning, as with a word among numbers.</exception>
    /// <exception cref="InvalidOperationException">
    /// The table is already a subset of its files' rows. Call this method before you split the table.
    /// </exception>
    public LearningTable DropMissing(string column)
    {
        var found = Schema.Find(column);
        if (found.Refusal is { } refusal)
            throw new LearningFailedException(refusal);

        if (found.Missing == 0)
            return this;

        if (_rows.Selections.Count > 0)
            throw new InvalidOperationException("Rows without a value can be left out once, and before the table is divided.");

        return found.Missing == Rows
            ? throw new ArgumentException($"No row has a value in column '{column}'.", nameof(column))
            : new LearningTable(
                Work, _rows with { Selections = [new RowSelection(0, 0, false, found.Name)] }, Schema, Rows - found.Missing);
    }

    /// <summary>
    /// Splits the rows into a training table and a test table, at random unless <paramref name="shuffle"/> is false. The same arguments
    /// select exactly the same rows as scikit-learn's <c>train_test_split</c>.
    /// </summary>
    /// <param name="testSize">The fraction of rows to test on if below 1; otherwise, the number of rows.</param>
    /// <param name="randomState">The random seed. The same seed gives the same split. The default is a new seed each time.</param>
    /// <param name="shuffle">Whether to choose rows at random. If false, the last rows form the test table.</param>
    /// <exception cref="ArgumentException">One of the tables would be empty.</exception>
    public (LearningTable Train, LearningTable Test) TrainTestSplit(
        double testSize = 0.25, uint? randomState = null, bool shuffle = true) => Split(testSize, randomState, shuffle, null);

    /// <summary>
    /// Splits the rows at random so that each class has the same share in both tables. The same arguments select exactly the same rows as
    /// scikit-learn's <c>train_test_split</c> with <c>stratify</c>.
    /// </summary>
    /// <param name="classes">The class column. Using the tables fails if a row has no class, or a class has only one row.</param>
    /// <param name="testSize">The fraction of rows to test on if below 1; otherwise, the number of rows.</param>
    /// <param name="randomState">The random seed. The same seed gives the same split. The default is a new seed each time.</param>
    /// <exception cref="ArgumentException">The column does not exist or holds no classes, or one of the tables would be empty.</exception>
    public (LearningTable Train, LearningTable Test) StratifiedSplit(string classes, double testSize = 0.25, uint? randomState = null)
    {
        return Schema.Find(classes) is { Kind: ColumnKind.Number or ColumnKind.Category } column
            ? Split(testSize, randomState, true, column.Name)
            : throw new ArgumentException($"Column '{classes}' holds no classes to stratify by.", nameof(classes));
    }

    /// <summary>
    /// Divides the rows into folds and returns a training table and a test table for each fold. Matches scikit-learn's <c>KFold</c>, or
    /// <c>StratifiedKFold</c> if a class column is given.
    /// </summary>
    /// <param name="folds">The number of folds.</param>
    /// <param name="classes">The class column to stratify by, or null to divide the rows in order.</param>
    /// <exception cref="ArgumentException">The column does not exist, or there are fewer rows than folds.</exception>
    public IReadOnlyList<(LearningTable Train, LearningTable Test)> Folds(int folds = 5, string? classes = null)
    {
        if (folds < 2 || folds > Rows)
            throw new ArgumentOutOfRangeException(nameof(folds), folds, $"A table of {Rows} rows can be divided into 2 to {Rows} parts.");

        var column = classes is null ? null : Schema.Find(classes).Name;
        return [.. Enumerable.Range(0, folds).Select(fold =>
        {
            var test = Rows / folds + (fold < Rows % folds ? 1 : 0);
            return (Part(fold, false, Rows - test), Part(fold, true, test));
        })];

        LearningTable Part(int fold, bool isTest, long count) =>
            new(
                Work,
                _rows with { Selections = [.. _rows.Selections, new RowSelection(0, 0, isTest, column, folds, fold)] },
                Schema,
                count);
    }

    /// <summary>Holds out the latest rows, so that the score shows how a model predicts the future. Equal times stay together.</summary>
    /// <param name="time">A column of dates or numbers, with a value in every row.</param>
    /// <param name="testSize">The fraction of rows to test on if below 1; otherwise, the number of rows.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">A row has no time, or there are too few different times.</exception>
    public Task<(LearningTable Train, LearningTable Test)> SplitByTimeAsync(
        string time, double testSize = 0.25, CancellationToken cancellationToken = default) =>
        SplitAsync(new RowSelection(0, CheckSize(testSize), false, IsInOrder: true), time, cancellationToken);

    /// <summary>Holds out whole groups, such as customers, like scikit-learn's <c>GroupShuffleSplit</c>.</summary>
    /// <param name="group">A column with a value in every row. Drop it from the training table afterwards.</param>
    /// <param name="testSize">The fraction of groups to test on if below 1; otherwise, the number of groups.</param>
    /// <param name="randomState">The random seed. The default is a new seed each time.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">A row has no group, or there are too few groups.</exception>
    public Task<(LearningTable Train, LearningTable Test)> SplitByGroupAsync(
        string group, double testSize = 0.25, uint? randomState = null, CancellationToken cancellationToken = default) =>
        SplitAsync(new RowSelection(randomState ?? (uint)Random.Shared.Next(), CheckSize(testSize), false), group, cancellationToken);

    /// <summary>Returns folds that each test on a period and train on all rows before it. See <see cref="SplitByTimeAsync"/>.</summary>
    public Task<IReadOnlyList<(LearningTable Train, LearningTable Test)>> FoldsByTimeAsync(
        string time, int folds = 5, CancellationToken cancellationToken = default) =>
        FoldsAsync(time, folds, isTime: true, cancellationToken);

    /// <summary>Returns folds of whole groups. See <see cref="SplitByGroupAsync"/>.</summary>
    public Task<IReadOnlyList<(LearningTable Train, LearningTable Test)>> FoldsByGroupAsync(
        string group, int folds = 5, CancellationToken cancellationToken = default) =>
        FoldsAsync(group, folds, isTime: false, cancellationToken);

    private static double CheckSize(double testSize)
    {
        if (!(testSize > 0) || (testSize >= 1 && testSize != Math.Floor(testSize)))
        {
            throw new ArgumentOutOfRangeException(
                nameof(testSize), testSize, "Give a share of the rows between 0 and 1, or an integer count of rows.");
        }

        return testSize;
    }

    private async Task<IReadOnlyList<(LearningTable Train, LearningTable Test)>> FoldsAsync(
        string column, int folds, bool isTime, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(folds, 2);
        var parts = new List<(LearningTable, LearningTable)>();
        for (var fold = 0; fold < folds; fold++)
            parts.Add(await SplitAsync(new(0, 0, false, null, folds, fold, isTime), column, cancellationToken).ConfigureAwait(false));
        return parts;
    }

    private async Task<(LearningTable Train, LearningTable Test)> SplitAsync(
        RowSelection selection, string column, CancellationToken cancellationToken)
    {
        return (await PartAsync(false).ConfigureAwait(false), await PartAsync(true).ConfigureAwait(false));

        async Task<LearningTable> PartAsync(bool isTest)
        {
            var side = selection with { IsTest = isTest, By = Schema.Find(column).Name };
            var rows = _rows with { Selections = [.. _rows.Selections, side] };
            var count = await Work.RunAsync<CountResult>(new CountTask(rows), null, cancellationToken).ConfigureAwait(false);
            return new LearningTable(Work, rows, Schema, count.Rows);
        }
    }

    private (LearningTable Train, LearningTable Test) Split(double testSize, uint? randomState, bool shuffle, string? classes)
    {
        CheckSize(testSize);

        var test = testSize < 1 ? (long)Math.Ceiling(testSize * Rows) : (long)testSize;
        if (test >= Rows)
        {
            throw new ArgumentOutOfRangeException(
                nameof(testSize), testSize, $"The table has {Rows} rows, of which none would be left to train on.");
        }

        var state = randomState ?? (uint)Random.Shared.Next();
        return (Part(false, Rows - test), Part(true, test));

        LearningTable Part(bool isTest, long count) =>
            new(
                Work,
                _rows with { Selections = [.. _rows.Selections, new RowSelection(state, testSize, isTest, classes, IsInOrder: !shuffle)] },
                Schema,
                count);
    }
}
