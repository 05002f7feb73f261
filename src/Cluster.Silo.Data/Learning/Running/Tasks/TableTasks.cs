using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Reads a table, and resolves a task's row selections.</summary>
internal sealed class TableTasks(Learner learner, TrainingWorkers workers, CancellationToken cancellationToken)
{
    public async Task<ReadResult> ReadAsync(ReadTask task)
    {
        await Task.Run(() => learner.Services.Files.CheckInputs(task.Paths, cancellationToken), cancellationToken);
        if (task.Images is not null || task.Sounds is not null)
            return await ReadMediaAsync(task.Paths[0], task.Images is { } images ? ImageFormat.Of(images) : SoundFormat.Of(task.Sounds!));
        var source = await Task.Run(
            () => TableSource.FindAsync(task, learner.Services, workers, isEdgeList: false, cancellationToken), cancellationToken);
        var profile = (TableProfile)(await learner.ComputeAsync(workers, new ProfileWork(source), source))!;
        source = await Task.Run(() => source.With(profile), cancellationToken);
        return new ReadResult(LearningServices.Packer.ToBytes(source), source.ToSchema(), source.Rows);
    }

    public async Task<CountResult> CountAsync(CountTask task) => new((await OpenAsync(task.Rows)).Rows[^1].Places!.Length);

    public async Task<OpenTable> OpenAsync(TableRows rows)
    {
        var table = new OpenTable(Open(rows), [], rows.Dropped);
        await Task.Run(() => learner.Services.Files.CheckRead(table.Source.Files.Select(file => file.File.Path)), cancellationToken);
        if (table.Source.Media is { } folder)
        {
            await Task.Run(() => learner.Services.Files.CheckRead(folder.Files.Select(file => file.Path)), cancellationToken);
            table = table with { Rows = [await Task.Run(folder.ByName, cancellationToken)] };
        }

        table.Source.ThrowIfUnclear(name => rows.Selections.Any(selection => name == selection.By || name == selection.Column));
        foreach (var selection in rows.Selections)
        {
            var part = selection switch
            {
                { By: not null } => new RowPart(
                    0, 0, false, false, Places: await KeyedSplit.SelectAsync(learner, workers, table, selection, cancellationToken)),
                { Folds: > 0 } or { Column: not null, TestSize: > 0 } =>
                    new RowPart(0, 0, false, false, Places: await DivideAsync(table, selection)),
                { Column: { } present } => new RowPart(0, 0, false, false, Without: await FindMissingAsync(table, present)),
                _ => new RowPart(selection.RandomState, selection.TestSize, selection.IsTest, selection.IsInOrder),
            };
            table = table with { Rows = [.. table.Rows, part] };
        }
        return table;
    }

    private async Task<ReadResult> ReadMediaAsync(string path, MediaFormat format)
    {
        var source = await Task.Run(() => MediaListing.Find(path, format, learner.Services, cancellationToken), cancellationToken);
        var found = (MediaFindings)(await learner.ComputeAsync(workers, new MediaSurvey(source), source))!;
        source = source with { Warnings = [.. source.Warnings, .. await Task.Run(() => found.ToWarnings(path), cancellationToken)] };
        var packed = await Task.Run(() => LearningServices.Packer.ToBytes(source), cancellationToken);
        return new ReadResult(packed, source.Media!.ToSchema() with { FileWarnings = source.Warnings }, source.Rows);
    }

    private async Task<int[]> FindMissingAsync(OpenTable table, string name) =>
        [.. (await learner.TrainAsync(workers, new MissingPass(), learner.View(table, Only(table, name), null))).Rows.Order()];

    // The indexes of the rows of a fold or a stratified split, among the rows selected so far.
    private async Task<int[]> DivideAsync(OpenTable table, RowSelection selection)
    {
        var column = selection.Column is { } name
            ? await learner.TrainAsync(workers, new ValuesPass(), learner.View(table, Only(table, name), null))
            : null;
        var split = await Task.Run(() => Divide(table, selection, column), cancellationToken);
        return selection.IsTest ? split.Test : split.Train;
    }

    private static RowSplit Divide(OpenTable table, RowSelection selection, Predictions? column)
    {
        var rows = RowPart.Select(table.Source.Rows, table.Rows);
        if (column is null)
            return Splits.Folds(rows?.Length ?? checked((int)table.Source.Rows), selection.Folds)[selection.Fold];

        double[] values = [.. column.Parts.OrderBy(part => part.FirstRow).SelectMany(part => part.Values)];
        if (rows is not null)
            values = Array.ConvertAll(Learner.Places(rows), place => values[place]);
        var counts = values.CountBy(value => value).ToDictionary();
        var numbers = counts.Keys.Order().Index().ToDictionary(value => value.Item, value => value.Index);
        var classes = Array.ConvertAll(values, value => numbers[value]);
        if (selection.Folds > 0)
            return Splits.StratifiedFolds(classes, selection.Folds)[selection.Fold];

        var odd = Array.FindIndex(values, value => double.IsNaN(value) || counts[value] == 1);
        return odd < 0 ? Splits.TrainTest(classes.Length, selection.RandomState, selection.TestSize, classes: classes)
            : throw new TableException(
                $"Column '{selection.Column}' has {(double.IsNaN(values[odd]) ? "no value" : "a value that no other row has")} in "
                + $"{table.Source.PlaceOf(rows?[odd] ?? odd)}. A stratified split needs classes of at least two rows. "
                + "Remove such rows, or split without stratifying.");
    }

    private static Preparation Only(OpenTable table, string name) =>
        Array.FindIndex(table.Source.Columns, column => column.Name == name) is >= 0 and var index
            ? new([index], [])
            : throw new TableException($"Column '{name}' holds no classes to divide the rows by.");

    private TableSource Open(TableRows rows)
    {
        try
        {
            return LearningServices.Packer.FromBytes<TableSource>(
                rows.Source, type => type == typeof(MediaDecoders) ? learner.Services.Media : learner.Services.Stores);
        }
        catch (OtherVersionException e)
        {
            throw new TableException("The silos were updated since the table was read. Read it again.", e);
        }
    }

    /// <summary>Finds the rows that have no value in a column.</summary>
    private sealed record MissingPass : Pass<RowNumbers, RowNumbers>
    {
        protected override RowNumbers ComputeBlock(FeatureBlock block) =>
            new(
            [
                .. block.Columns[0].Index().Where(cell => double.IsNaN(cell.Item))
                    .Select(cell => checked((int)(block.FirstRow + cell.Index))),
            ]);

        protected override TrainingStep<RowNumbers> Next(RowNumbers merged) => new Trained<RowNumbers>(merged);
    }

    private sealed record RowNumbers(List<int> Rows) : Partial
    {
        public override Partial Merge(Partial other) => new RowNumbers([.. Rows, .. ((RowNumbers)other).Rows]);
    }

    /// <summary>Gathers the values of a column.</summary>
    private sealed record ValuesPass : Pass<Predictions, Predictions>
    {
        protected override Predictions ComputeBlock(FeatureBlock block) => new([new Prediction(block.FirstRow, block.Columns[0])]);

        protected override TrainingStep<Predictions> Next(Predictions merged) => new Trained<Predictions>(merged);
    }
}

/// <summary>A table with a task's row selections and dropped columns.</summary>
internal sealed record OpenTable(TableSource Source, RowPart[] Rows, IReadOnlyList<string> Dropped);
