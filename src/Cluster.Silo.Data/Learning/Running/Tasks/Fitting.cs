using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Fits a pipeline: finds the target, prepares the features, trains the estimator and writes the model.</summary>
internal sealed class Fitting(Learner learner, TrainingWorkers workers, CancellationToken cancellationToken)
{
    /// <summary>In fewer rows, a different class in each does not show that the column holds names or IDs.</summary>
    private const int FewRows = 10;

    public async Task<FitResult> FitAsync(FitTask task)
    {
        var steps = task.Estimator is Pipeline pipeline ? pipeline.Steps : [task.Estimator];
        var estimator = (Estimator)steps[^1];
        var table = await learner.OpenAsync(workers, task.Train);
        var source = table.Source;
        source.ThrowIfUnclear(name => !task.Train.Dropped.Contains(name));
        table = source.Media?.ForTraining(table, steps, task.Target) ?? table;
        (TargetColumn? Column, string[] Classes) target = (null, []);
        if (estimator is not UnsupervisedEstimator)
            target = await FindTargetAsync(table, task, estimator.IsClassifier);
        var weights = await RowWeights.FitAsync(estimator, RowWeights.FindColumn(estimator, source, task.Target), target.Classes, columns =>
        {
            learner.Step = "weights";
            return new Trainer(learner, workers, learner.View(table, columns, target.Column), cancellationToken);
        });
        var weightColumn = weights?.Column is { } place ? source.Columns[place].Name : null;
        if (weightColumn is not null)
            table = table with { Dropped = [.. table.Dropped, weightColumn] };
        table = await ManyCategories.ReadAsync(learner, workers, table, Preparer.OrdinalColumns(steps, table));
        source = table.Source;
        var (features, empty) = await PrepareAsync(table, steps, target.Column?.Index);
        var names = new FeatureNames(
            [.. features.Numbers.SkipLast(features.Dates.Length).Select(index => source.Columns[index].Name)],
            [
                .. features.Categories.Select(
                    (category, i) => CategoryNames.Of(source.Columns[category.Index], features.CategoryFill?.Values[i], source.Settings)),
            ]);
        names = names with { Texts = features.Texts?.Columns.Select(index => source.Columns[index].Name).ToArray() };
        names = names with { Media = source.Media?.Format };
        var reducers = new ReducerFitting(names, made => new Trainer(learner, workers, learner.View(table, made, null), cancellationToken));
        features = await reducers.FitStepsAsync(steps, features);
        var view = learner.View(table, features, target.Column) with { Weights = weights };
        var trainer = new Trainer(learner, workers, view, cancellationToken);
        var rows = RowPart.Select(source.Rows, view.Selections)?.Length ?? source.Rows;
        var (seen, suspects) = await TrainingWarnings.SurveyAsync(trainer, table, rows, estimator, task.Train.Selections);
        learner.Step = Estimators.Name(estimator);
        Predictor model;
        try
        {
            model = estimator is UnsupervisedEstimator last
                ? await reducers.FitLastAsync(last, features)
                : await Estimators.TrainAsync(estimator, trainer);
        }
        catch (OneClassException e)
        {
            throw new TableException(
                $"All training rows have '{target.Classes[e.Number]}' in column '{task.Target}'. Give rows of at least two classes.", e);
        }
        catch (SingleRowException e)
        {
            throw new TableException(
                $"Class '{target.Classes[e.Number]}' has one training row, and early stopping needs two of each class. "
                + "Remove the row, or set EarlyStopping to false.",
                e);
        }

        if (model is ClusterPredictor clusters)
            target.Classes = clusters.Classes;
        string[] dates = [.. source.Columns.Where(column => column.IsDate).Select(column => column.Name).Intersect(names.Numbers)];
        names = names with { MissingNumbers = source.MissingNumbers, Dates = dates.Length > 0 ? dates : null, Seen = seen };
        var stored = new StoredModel(task.Target, target.Classes, names, features, model);
        var report = model.Describe(new ModelReport
        {
            Estimator = estimator.GetType().Name,
            Target = task.Target,
            Classes = target.Classes,
            Features = names.Of(features),
            Rows = rows,
            Rounds = learner.Rounds,
            SampleWeight = weightColumn,
            EmptyColumns = empty,
            Warnings = source.WarningsWithout([.. task.Train.Dropped, .. features.Dates.Select(date => date.Column)]),
        });
        report = reducers.Describe(report);
        var warnings = TextPreparer.Warnings(source, features)
            .Concat(MarkerWarnings.Of(source, target.Column, estimator.IsClassifier))
            .Concat(TrainingWarnings.OfSpellings(target.Classes, names.Categories))
            .Concat(suspects);
        report = report with { Warnings = [.. report.Warnings, .. warnings] };
        var file = await Task.Run(() => ModelFile.Write(stored, report), cancellationToken);
        learner.CheckSize(file.Length);
        return new FitResult(file, report);
    }

    private async Task<(TargetColumn Column, string[] Classes)> FindTargetAsync(
        OpenTable table, FitTask task, bool isClassifier)
    {
        var source = table.Source;
        var index = Array.FindIndex(source.Columns, column => column.Name == task.Target);
        if (index < 0 || task.Train.Dropped.Contains(task.Target))
        {
            throw new TableException(
                $"The table has no column '{task.Target}'. "
                + $"Its columns are {string.Join(", ", source.Columns.Select(column => column.Name).Except(task.Train.Dropped))}.");
        }
        var column = source.Columns[index];
        if (column.Kind is not (SourceColumnKind.Number or SourceColumnKind.Category))
        {
            throw new TableException(column.IsFreeText ? $"Column '{column.Name}' is free text, which can be a feature but not the target."
                : column.Kind == SourceColumnKind.Text
                ? $"Column '{column.Name}' has more than {ColumnProfile.MaxCategories:N0} different strings and cannot be predicted."
                : $"Column '{column.Name}' has no values and cannot be predicted.");
        }
        if (column.Distinct == 1)
        {
            var value = column.Categories is [var only] ? $" ('{only}')" : "";
            throw new TableException(
                $"Column '{column.Name}' has the same value in every row that has one{value}, so nothing can be learned. "
                + $"Give rows of at least two {(isClassifier ? "classes" : "values")}, or choose another target.");
        }
        if (!isClassifier)
        {
            return column.Kind == SourceColumnKind.Number
                ? (new TargetColumn(index, null, null, 0), [])
                : throw new TableException(
                    $"Column '{column.Name}' holds strings, and this estimator predicts numbers. "
                    + $"Use a classifier, such as LogisticRegression or RandomForestClassifier.");
        }
        if (column.Kind == SourceColumnKind.Category)
        {
            ThrowIfClassesNeverRepeat(source, column);
            return (new TargetColumn(index, null, null, column.Categories.Length), column.Categories);
        }

        learner.Step = "classes";
        var counts = await learner.TrainAsync(workers, new ClassesPass(), learner.View(table, new Preparation([index], []), null));
        double[] values = [.. counts.Columns[0].Keys.Order()];
        if (values.Length > ColumnProfile.MaxCategories)
        {
            throw new TableException(
                $"Column '{column.Name}' has {values.Length:N0} different numbers, and a classifier takes up to "
                + $"{ColumnProfile.MaxCategories:N0} classes. Use a regression, such as Ridge or RandomForestRegressor.");
        }
        if (Array.FindIndex(values, value => !double.IsInteger(value)) is var fraction and >= 0)
        {
            throw new TableException(
                $"Column '{column.Name}' has numbers such as {Scores.Text(values[fraction])}, which are not classes. Use a regression, "
                + "such as Ridge or RandomForestRegressor, or name the column in TableOptions.Categories (--category).");
        }
        ThrowIfClassesNeverRepeat(source, column);
        return (new TargetColumn(index, values, null, values.Length), [.. values.Select(Scores.Text)]);
    }

    private static void ThrowIfClassesNeverRepeat(TableSource source, SourceColumn column)
    {
        var rows = source.Rows - column.Missing;
        if (rows >= FewRows && column.Distinct > 0.9 * rows)
        {
            throw new TableException(
                $"Column '{column.Name}' has {column.Distinct:N0} different values in {rows:N0} rows, like names or IDs, so no class can "
                + "be learned. Choose another target"
                + (column.Kind == SourceColumnKind.Number ? ", or use a regression if it is a quantity (--task regression)." : "."));
        }
    }

    private Task<(Preparation, string[])> PrepareAsync(
        OpenTable table, IReadOnlyList<PipelineStep> steps, int? target)
    {
        var preparer = new Preparer(table.Source, (step, columns) =>
        {
            learner.Step = step;
            return new Trainer(learner, workers, learner.View(table, columns, null), cancellationToken);
        });
        return preparer.FitAsync(
            steps,
            [
                .. table.Source.Columns.Index().Where(column => column.Index != target && !table.Dropped.Contains(column.Item.Name))
                    .Select(column => column.Index),
            ]);
    }

    /// <summary>Finds the distinct numbers of a column.</summary>
    private sealed record ClassesPass : Pass<ValueCounts, ValueCounts>
    {
        protected override ValueCounts ComputeBlock(FeatureBlock block) => ValueCounts.Of(block);

        protected override TrainingStep<ValueCounts> Next(ValueCounts merged) => new Trained<ValueCounts>(merged);
    }
}
