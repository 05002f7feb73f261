using Cluster.Formats;
using Cluster.Learning.Onnx;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Carries out one task: the driver of its rounds. It runs on the scheduler of its grain and leaves heavy work to others.
/// </summary>
/// <param name="services">What the trainings of a silo share.</param>
/// <param name="journal">Keeps what is done, for the driver that goes on should this one die.</param>
/// <param name="report">Is told of each step.</param>
/// <param name="cancellationToken">Stops the task.</param>
internal sealed class Learner(
    LearningServices services, Journal journal, Action<TrainingProgress> report, CancellationToken cancellationToken)
{
    private const int MostPredictions = 5_000_000;

    /// <summary>How long a turn of growing trees should take.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(5);

    private string _step = "reading";
    private int _rounds;
    private int _views;
    private int _parts;

    /// <summary>Carries out the task.</summary>
    public async Task<LearningResult> RunAsync(LearningTask task)
    {
        await using var workers = new TrainingWorkers(services);
        return task switch
        {
            ReadTask read => await ReadAsync(workers, read),
            FitTask fit => await FitAsync(workers, fit),
            OpenTask open => await Task.Run(() => Open(open), cancellationToken),
            StateDictTask save => await Task.Run(() => ToStateDict(save), cancellationToken),
            ScoreTask score => await ScoreAsync(workers, score),
            PredictTask predict => await PredictAsync(workers, predict),
            _ => throw new NotSupportedException(
                $"This silo does not know tasks of type {task.GetType().Name}. Use the client library in the silos' version."),
        };
    }

    private async Task<ReadResult> ReadAsync(TrainingWorkers workers, ReadTask task)
    {
        await Task.Run(() => services.Files.CheckInputs(task.Paths, cancellationToken), cancellationToken);
        var source = await Task.Run(
            () => TableSource.Find(task, services.Stores, services.Options.BlockBytes, cancellationToken), cancellationToken);
        var profile = (TableProfile)(await ComputeAsync(workers, new ProfileWork(source), source))!;
        source = await Task.Run(() => source.With(profile), cancellationToken);
        return new ReadResult(LearningServices.Packer.ToBytes(source), source.ToSchema(), source.Rows);
    }

    private async Task<FitResult> FitAsync(TrainingWorkers workers, FitTask task)
    {
        var steps = task.Estimator is Pipeline pipeline ? pipeline.Steps : [task.Estimator];
        var estimator = (Estimator)steps[^1];
        var table = await OpenAsync(workers, task.Train);
        var source = table.Source;
        var target = await FindTargetAsync(workers, table, task, estimator.IsClassifier);
        var (features, empty) = await PrepareAsync(workers, table, steps, target.Column.Index);
        var view = View(table, features, target.Column);
        _step = Estimators.Name(estimator);
        Predictor model;
        try
        {
            model = await Estimators.TrainAsync(estimator, new Trainer(this, workers, view, cancellationToken));
        }
        catch (OneClassException e)
        {
            throw new TableException(
                $"All training rows have '{target.Classes[e.Number]}' in column '{task.Target}'. Give rows of at least two classes.", e);
        }

        var names = new FeatureNames(
            [.. features.Numbers.Select(index => source.Columns[index].Name)],
            [
                .. features.Categories.Select(
                    category => new CategoryNames(source.Columns[category.Index].Name, source.Columns[category.Index].Categories)),
            ]);
        var stored = new StoredModel(task.Target, target.Classes, names, features, model);
        var rows = RowPart.Select(source.Rows, view.Selections)?.Length ?? source.Rows;
        var report = model.Describe(new ModelReport
        {
            Estimator = estimator.GetType().Name,
            Target = task.Target,
            Classes = target.Classes,
            Features = names.Of(features),
            Rows = rows,
            Rounds = _rounds,
            EmptyColumns = empty,
            Warnings = source.WarningsWithout(task.Train.Dropped),
        });
        var file = await Task.Run(() => ModelFile.Write(stored, report), cancellationToken);
        CheckSize(file.Length);
        return new FitResult(file, report);
    }

    private void CheckSize(long bytes)
    {
        if (bytes <= services.Options.ModelBytes)
            return;
        throw new TableException(
            $"The model would take {bytes / 1048576.0:N1} MB or more, and the limit is {services.Options.ModelBytes >> 20:N0} MB "
            + "(Cluster:Learning:ModelBytes). Train on fewer rows, or limit trees with MaxDepth, MinSamplesLeaf or NEstimators.");
    }

    private FitResult Open(OpenTask task)
    {
        var (model, report) = ModelFile.Open(task.Model, services.Networks);
        // Earlier versions wrote trees for two classes in a way that ONNX Runtime misreads. Saving the model again repairs its file.
        var hasTwoClasses = model.Model is TreeClassPredictor { Model.Trees: [{ Outputs: 2 }, ..] };
        return new(hasTwoClasses ? ModelFile.Write(model, report) : task.Model, report);
    }

    // A large model takes seconds, in which the grain must answer its client.
    private Task<StoredModel> OpenAsync(byte[] model) => Task.Run(() => ModelFile.Open(model, services.Networks).Model, cancellationToken);

    private StateDictResult ToStateDict(StateDictTask task) =>
        ModelFile.Open(task.Model, services.Networks).Model.Model is NetworkPredictor model
            ? new StateDictResult(model.Network.ToStateDict(model.State))
            : throw new TableException("Only a neural network has a state_dict. Save this model with SaveOnnxAsync.");

    private async Task<ScoreResult> ScoreAsync(TrainingWorkers workers, ScoreTask task)
    {
        var (table, model) = (await OpenAsync(workers, task.Rows), await OpenAsync(task.Model));
        var source = table.Source;
        var view = View(table, model.FeaturesOf(source), model.TargetOf(source));
        var classes = model.Classes.Length == 0 ? 0 : model.Classes.Length + 1;
        return await ComputeAsync(workers, new ScoreWork(view, model.Model, classes), source) is Comparison comparison
            ? new ScoreResult(Scores.Of(comparison, model.Classes))
            : throw new TableException("The table has no rows to predict.");
    }

    private async Task<PredictResult> PredictAsync(TrainingWorkers workers, PredictTask task)
    {
        var (table, model) = (await OpenAsync(workers, task.Rows), await OpenAsync(task.Model));
        var source = table.Source;
        var view = View(table, model.FeaturesOf(source), null);
        var rows = RowPart.Select(source.Rows, view.Selections);
        if ((rows?.Length ?? source.Rows) is > MostPredictions and var count)
            throw new TableException(
                $"The table has {count:N0} rows; at most {MostPredictions:N0} can be predicted at once. Predict its files one by one.");
        var predictions = (Predictions?)await ComputeAsync(workers, new PredictWork(view, model.Model), source);
        double[] values = [.. (predictions?.Parts ?? []).OrderBy(part => part.FirstRow).SelectMany(part => part.Values)];
        return new PredictResult(rows is null ? values : Array.ConvertAll(Places(rows), place => values[place]));
    }

    /// <summary>Runs the passes of a training.</summary>
    /// <param name="workers">The silos that do them.</param>
    /// <param name="step">The first one.</param>
    /// <param name="view">The table.</param>
    /// <param name="isNoted">Whether the steps are small enough to be noted for another driver.</param>
    public async Task<TModel> TrainAsync<TModel>(TrainingWorkers workers, TrainingStep<TModel> step, TableView view, bool isNoted = true)
    {
        var part = _parts++;
        step = Recall<TModel>(part) ?? step;
        while (step is Pass<TModel> pass)
        {
            var merged = await ComputeAsync(workers, new PassWork<TModel>(view, pass), view.Source, pass.Distance)
                ?? throw new TableException("The table has no rows to learn from.");
            try
            {
                step = await Task.Run(() => pass.Complete(merged), cancellationToken);
            }
            catch (InvalidCellException e)
            {
                throw await Task.Run(
                    () => view.Explain(e, RowPart.Select(view.Source.Rows, view.Selections)?.Order().ToArray()), cancellationToken);
            }
            if (isNoted)
                journal.Note(new NotedStep(part, _rounds, step));
        }
        return ((Trained<TModel>)step).Model;
    }

    /// <summary>Grows the trees of a forest on all silos, in turns of some seconds each: a driver's death costs one of them.</summary>
    public async Task<DecisionTree[]> GrowAsync<TModel>(TrainingWorkers workers, ForestWork<TModel> work)
    {
        var trees = new DecisionTree[work.States.Length];
        List<int> open = [.. Enumerable.Range(0, trees.Length)];
        var size = Environment.ProcessorCount * services.Hosts.Active.Count;
        _rounds++;
        while (open.Count > 0)
        {
            report(new TrainingProgress(
                open.Count < trees.Length ? $"{_step}, {trees.Length - open.Count} of {trees.Length}" : _step, _rounds));
            var (part, began) = (_parts++, services.Time.GetTimestamp());
            if (Recall<GrownTrees>(part) is not Trained<GrownTrees> grown)
            {
                // From all over the forest, as neighbours go to one silo.
                var count = Math.Min(size, open.Count);
                int[] turn = [.. Enumerable.Range(0, count).Select(i => open[(int)((long)i * open.Count / count)])];
                grown = new Trained<GrownTrees>((GrownTrees)(await workers.ComputeAsync(work, turn, trees.Length, cancellationToken))!);
                journal.Note(new NotedStep(part, _rounds, grown));
                size = (int)Math.Clamp(count * (Turn / services.Time.GetElapsedTime(began)), count, trees.Length);
            }
            foreach (var tree in grown.Model.Trees)
                trees[tree.Number] = tree.Tree;
            open.RemoveAll(number => trees[number] is not null);

            // The trees of a forest are about equally large, so the first ones tell whether it will fit.
            CheckSize(trees.Sum(tree => tree?.Nodes ?? 0L) * TreeGraph.FewestNodeBytes * trees.Length / (trees.Length - open.Count));
        }
        return trees;
    }

    /// <summary>
    /// Trains a network. Each step is a round: the silos compute the gradients of their shards, and the driver changes the weights.
    /// </summary>
    public async Task<NetworkPredictor> TrainNetworkAsync(TrainingWorkers workers, NeuralNet options, TableView view)
    {
        var rows = (await TrainAsync(workers, new NetworkTraining.CheckPass(), view)).Rows;
        var (part, shape) = (_parts++, new NetworkShape(options.Network, view.Features.Width, Classes: (int)view.Target!.Others));
        var training = (Recall<NetworkTraining>(part) as Trained<NetworkTraining>)?.Model
            ?? await Task.Run(() => NetworkTraining.Start(options, shape, rows, services.Networks), cancellationToken);
        int[] shards = [.. Enumerable.Range(0, training.Batches.Shards)];
        while (training.Step < training.Steps)
        {
            report(new TrainingProgress($"epoch {training.LossCurve.Length + 1} of {options.MaxEpochs}", ++_rounds, training.Loss));
            var sums = await workers.ComputeAsync(
                new GradientWork(view, shape, training.State, training.Batches, training.Step), shards, shards.Length, cancellationToken);
            training = await Task.Run(() => training.After((ShardSums)sums!), cancellationToken);
            await journal.ReplaceAsync(new NotedStep(part, _rounds, new Trained<NetworkTraining>(training)));
        }
        return new NetworkPredictor(services.Networks, shape, training.State, training.LossCurve);
    }

    /// <summary>For each of the selected rows, in the order of the selection, its place among them in the order of the table.</summary>
    public static int[] Places(int[] rows)
    {
        var sorted = rows.Order().ToArray();
        return Array.ConvertAll(rows, row => Array.BinarySearch(sorted, row));
    }

    private Task<Partial?> ComputeAsync(TrainingWorkers workers, Work work, TableSource source, double? distance = null)
    {
        report(new TrainingProgress(_step, ++_rounds, distance));
        return workers.ComputeAsync(work, [.. Enumerable.Range(0, source.Parts.Length)], source.Parts.Length, cancellationToken);
    }

    // What the driver before this one had of a part.
    private TrainingStep<TModel>? Recall<TModel>(int part)
    {
        if (journal.Find(part) is not { } noted)
            return null;
        _rounds = noted.Rounds;
        return (TrainingStep<TModel>)noted.Step;
    }

    private TableSource Open(TableRows rows)
    {
        try
        {
            return LearningServices.Packer.FromBytes<TableSource>(rows.Source, _ => services.Stores);
        }
        catch (OtherVersionException e)
        {
            throw new TableException("The silos were updated since the table was read. Read it again.", e);
        }
    }

    private async Task<OpenTable> OpenAsync(TrainingWorkers workers, TableRows rows)
    {
        var table = new OpenTable(Open(rows), [], rows.Dropped);
        await Task.Run(() => services.Files.CheckRead(table.Source.Files.Select(file => file.File.Path)), cancellationToken);
        foreach (var selection in rows.Selections)
        {
            var part = selection.Folds > 0 ? new RowPart(0, 0, false, false, Places: await FoldAsync(workers, table, selection))
                : selection.Column is { } present
                    ? new RowPart(0, 0, false, false, Without: await FindMissingAsync(workers, table, present))
                : new RowPart(selection.RandomState, selection.TestSize, selection.IsTest, selection.IsInOrder);
            table = table with { Rows = [.. table.Rows, part] };
        }
        return table;
    }

    private async Task<int[]> FindMissingAsync(TrainingWorkers workers, OpenTable table, string name) =>
        [.. (await TrainAsync(workers, new MissingPass(), View(table, Only(table, name), null))).Rows.Order()];

    // The places of a fold's rows among those that are selected so far.
    private async Task<int[]> FoldAsync(TrainingWorkers workers, OpenTable table, RowSelection selection)
    {
        var rows = await Task.Run(() => RowPart.Select(table.Source.Rows, [.. table.Rows]), cancellationToken);
        if (selection.Column is null)
            return Take(Splits.Folds(rows?.Length ?? checked((int)table.Source.Rows), selection.Folds));

        var parts = (await TrainAsync(workers, new ValuesPass(), View(table, Only(table, selection.Column), null))).Parts;
        double[] values = [.. parts.OrderBy(part => part.FirstRow).SelectMany(part => part.Values)];
        if (rows is not null)
            values = Array.ConvertAll(Places(rows), place => values[place]);
        var numbers = values.Distinct().Index().ToDictionary(value => value.Item, value => value.Index);
        return Take(Splits.StratifiedFolds(Array.ConvertAll(values, value => numbers[value]), selection.Folds));

        int[] Take(RowSplit[] folds) => selection.IsTest ? folds[selection.Fold].Test : folds[selection.Fold].Train;
    }

    private static Preparation Only(OpenTable table, string name) =>
        new([Array.FindIndex(table.Source.Columns, column => column.Name == name)], []);

    private TableView View(OpenTable table, Preparation features, TargetColumn? target) =>
        new(++_views, table.Source, table.Rows, features, target);

    private async Task<(TargetColumn Column, string[] Classes)> FindTargetAsync(
        TrainingWorkers workers, OpenTable table, FitTask task, bool isClassifier)
    {
        var source = table.Source;
        var index = Array.FindIndex(source.Columns, column => column.Name == task.Target);
        if (index < 0 || task.Train.Dropped.Contains(task.Target))
            throw new TableException(
                $"The table has no column '{task.Target}'. "
                + $"Its columns are {string.Join(", ", source.Columns.Select(column => column.Name).Except(task.Train.Dropped))}.");
        var column = source.Columns[index];
        if (column.Kind is not (SourceColumnKind.Number or SourceColumnKind.Category))
            throw new TableException(column.Kind == SourceColumnKind.Text
                ? $"Column '{column.Name}' has more than {ColumnProfile.MostCategories:N0} different strings and cannot be predicted."
                : $"Column '{column.Name}' has no values and cannot be predicted.");
        if (!isClassifier)
        {
            return column.Kind == SourceColumnKind.Number
                ? (new TargetColumn(index, null, null, 0), [])
                : throw new TableException(
                    $"Column '{column.Name}' holds strings, and this estimator predicts numbers. "
                    + $"Use a classifier, such as LogisticRegression or RandomForestClassifier.");
        }
        if (column.Kind == SourceColumnKind.Category)
            return (new TargetColumn(index, null, null, column.Categories.Length), column.Categories);

        _step = "classes";
        var counts = await TrainAsync(workers, new ClassesPass(), View(table, new Preparation([index], []), null));
        double[] values = [.. counts.Columns[0].Keys.Order()];
        if (values.Length > ColumnProfile.MostCategories)
        {
            throw new TableException(
                $"Column '{column.Name}' has {values.Length:N0} different numbers, and a classifier takes up to "
                + $"{ColumnProfile.MostCategories:N0} classes. Use a regression, such as Ridge or RandomForestRegressor.");
        }
        if (Array.FindIndex(values, value => !double.IsInteger(value)) is var fraction and >= 0)
        {
            throw new TableException(
                $"Column '{column.Name}' has numbers such as {Scores.Text(values[fraction])}, which are not classes. Use a regression, "
                + "such as Ridge or RandomForestRegressor, or name the column in TableOptions.Categories (--category).");
        }
        return (new TargetColumn(index, values, null, values.Length), [.. values.Select(Scores.Text)]);
    }

    private Task<(Preparation, string[])> PrepareAsync(
        TrainingWorkers workers, OpenTable table, IReadOnlyList<PipelineStep> steps, int target)
    {
        var preparer = new Preparer(table.Source, (step, columns) =>
        {
            _step = step;
            return new Trainer(this, workers, View(table, columns, null), cancellationToken);
        });
        return preparer.FitAsync(
            steps,
            [
                .. table.Source.Columns.Index().Where(column => column.Index != target && !table.Dropped.Contains(column.Item.Name))
                    .Select(column => column.Index),
            ]);
    }

    /// <summary>A table as a task names it.</summary>
    private sealed record OpenTable(TableSource Source, RowPart[] Rows, IReadOnlyList<string> Dropped);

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

    /// <summary>Finds the distinct numbers of a column.</summary>
    private sealed record ClassesPass : Pass<ValueCounts, ValueCounts>
    {
        protected override ValueCounts ComputeBlock(FeatureBlock block) => ValueCounts.Of(block);

        protected override TrainingStep<ValueCounts> Next(ValueCounts merged) => new Trained<ValueCounts>(merged);
    }
}

/// <summary>Trains on one view of a table.</summary>
internal sealed record Trainer(Learner Learner, TrainingWorkers Workers, TableView View, CancellationToken CancellationToken)
{
    public Task<TModel> RunAsync<TModel>(TrainingStep<TModel> start) => Learner.TrainAsync(Workers, start, View);

    /// <summary>
    /// The table as trees read it, with the rows in the order that scikit-learn has them in: the random numbers of a forest count by it.
    /// </summary>
    /// <param name="groups">The most groups of values of a feature; null for no limit.</param>
    public async Task<RankedTable> RankAsync(int? groups)
    {
        var table = await Learner.TrainAsync(Workers, RankedTable.Start(), View, isNoted: false);
        return await Task.Run(
            () => RowPart.Select(View.Source.Rows, View.Selections) is { } rows
                ? table.Group(groups).Take(Learner.Places(rows))
                : table.Group(groups),
            CancellationToken);
    }

    /// <summary>Grows the trees of a forest on all silos.</summary>
    public async Task<DecisionTree[]> GrowAsync<TModel>(ForestTraining<TModel> forest)
    {
        forest.CheckSettings();
        var table = await RankAsync(forest.MaxBins);
        return await Learner.GrowAsync(Workers, new ForestWork<TModel>(forest, table, forest.TreeStates()));
    }
}
