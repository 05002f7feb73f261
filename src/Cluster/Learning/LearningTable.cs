using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>A table whose rows lie in files that the silos read, or some of its rows. Rows are numbered in the order of the files' names.</summary>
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

    /// <summary>The columns. They were found in all rows of the files, whichever this table has.</summary>
    public TableSchema Schema { get; }

    /// <summary>How many rows the table has.</summary>
    public long Rows { get; }

    /// <summary>
    /// What may not be read as it was meant: a row of totals, other sheets of a workbook, a column whose values are all different.
    /// The warning about a column goes away when the column is dropped.
    /// </summary>
    public IReadOnlyList<string> Warnings =>
        [.. Schema.FileWarnings ?? [], .. Schema.Columns.Select(column => column.Warning).OfType<string>()];

    internal LearningWork Work { get; }

    internal TableRows Selected => _rows;

    /// <summary>The table without some columns, such as names and numbers that say nothing of the target.</summary>
    /// <exception cref="ArgumentException">There is no such column.</exception>
    public LearningTable Drop(params IReadOnlyList<string> columns)
    {
        ArgumentNullException.ThrowIfNull(columns);
        var names = columns.Select(name => Schema.Find(name).Name).ToList();
        var schema = Schema with { Columns = [.. Schema.Columns.Where(column => !names.Contains(column.Name))] };
        return new LearningTable(Work, _rows with { Dropped = [.. _rows.Dropped, .. names] }, schema, Rows);
    }

    /// <summary>The rows that have a value in a column. A column to predict must have one in each row.</summary>
    /// <exception cref="ArgumentException">There is no such column, or no row has a value in it.</exception>
    /// <exception cref="InvalidOperationException">The table has only some of the rows of its files. Do this before dividing it.</exception>
    public LearningTable DropMissing(string column)
    {
        var found = Schema.Find(column);
        if (found.Missing == 0)
        {
            return this;
        }

        if (_rows.Selections.Count > 0)
        {
            throw new InvalidOperationException("Rows without a value can be left out once, and before the table is divided.");
        }

        return found.Missing == Rows
            ? throw new ArgumentException($"No row has a value in column '{column}'.", nameof(column))
            : new LearningTable(Work, _rows with { Selections = [new RowSelection(0, 0, false, found.Name)] }, Schema, Rows - found.Missing);
    }

    /// <summary>Divides the rows into two tables, at random unless <paramref name="shuffle"/> is false. The same numbers give the very rows that scikit-learn's <c>train_test_split</c> takes.</summary>
    /// <param name="testSize">Below 1 the share of rows to test with, else their number.</param>
    /// <param name="randomState">The same number gives the same division. By default another one each time.</param>
    /// <param name="shuffle">Whether rows are chosen at random. Otherwise the last ones are for the test.</param>
    /// <exception cref="ArgumentException">A part would have no rows.</exception>
    public (LearningTable Train, LearningTable Test) TrainTestSplit(double testSize = 0.25, uint? randomState = null, bool shuffle = true)
    {
        if (!(testSize > 0) || (testSize >= 1 && testSize != Math.Floor(testSize)))
        {
            throw new ArgumentOutOfRangeException(nameof(testSize), testSize, "Give a share of the rows between 0 and 1, or a whole number of rows.");
        }

        var test = testSize < 1 ? (long)Math.Ceiling(testSize * Rows) : (long)testSize;
        if (test >= Rows)
        {
            throw new ArgumentOutOfRangeException(nameof(testSize), testSize, $"The table has {Rows} rows, of which none would be left to train on.");
        }

        var state = randomState ?? (uint)Random.Shared.Next();
        return (Part(false, Rows - test), Part(true, test));

        LearningTable Part(bool isTest, long count) =>
            new(Work, _rows with { Selections = [.. _rows.Selections, new RowSelection(state, testSize, isTest, IsInOrder: !shuffle)] }, Schema, count);
    }

    /// <summary>
    /// Divides the rows into parts and gives for each part the other rows to train on and the part to test with: scikit-learn's <c>KFold</c>, or <c>StratifiedKFold</c> where
    /// parts are to have as much of each class as the table.
    /// </summary>
    /// <param name="folds">How many parts.</param>
    /// <param name="classes">The column with the classes; null to divide the rows in their order.</param>
    /// <exception cref="ArgumentException">There is no such column, or there are fewer rows than parts.</exception>
    public IReadOnlyList<(LearningTable Train, LearningTable Test)> Folds(int folds = 5, string? classes = null)
    {
        if (folds < 2 || folds > Rows)
        {
            throw new ArgumentOutOfRangeException(nameof(folds), folds, $"A table of {Rows} rows can be divided into 2 to {Rows} parts.");
        }

        var column = classes is null ? null : Schema.Find(classes).Name;
        return [.. Enumerable.Range(0, folds).Select(fold =>
        {
            var test = Rows / folds + (fold < Rows % folds ? 1 : 0);
            return (Part(fold, false, Rows - test), Part(fold, true, test));
        })];

        LearningTable Part(int fold, bool isTest, long count) =>
            new(Work, _rows with { Selections = [.. _rows.Selections, new RowSelection(0, 0, isTest, column, folds, fold)] }, Schema, count);
    }
}
