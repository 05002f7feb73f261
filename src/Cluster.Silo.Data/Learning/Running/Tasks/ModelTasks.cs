using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;

namespace Cluster.Learning.Running;

/// <summary>Runs the tasks that use a trained model.</summary>
internal sealed class ModelTasks(Learner learner, TrainingWorkers workers, CancellationToken cancellationToken)
{
    private const int MaxPredictions = 5_000_000;

    /// <summary>The limit on the probabilities that the driver gathers and sorts for curves.</summary>
    private const int MaxRanked = 20_000_000;

    public FitResult Open(OpenTask task)
    {
        var (model, report) = ModelFile.Open(task.Model, learner.Services.Networks);
        // The files of 0.3.0 and earlier have trees for two classes in a form that ONNX Runtime misreads. Saving the model again
        // repairs its file.
        var hasTwoClasses = model.Model is TreeClassPredictor { Model.Trees: [{ Outputs: 2 }, ..] };
        // They also have only one spelling of each boolean.
        var hasBooleans = model is { Names.Seen: null, Model: not NetworkPredictor }
            && model.Names.Categories.Any(column => column.Categories.Any(text => bool.TryParse(text, out _)));
        return new(hasTwoClasses || hasBooleans ? ModelFile.Write(model, report) : task.Model, report);
    }

    // Opening a large model takes seconds, during which the grain must keep responding to its client.
    private Task<StoredModel> OpenAsync(byte[] model) =>
        Task.Run(() => ModelFile.Open(model, learner.Services.Networks).Model, cancellationToken);

    public StateDictResult ToStateDict(StateDictTask task) =>
        ModelFile.Open(task.Model, learner.Services.Networks).Model.Model is NetworkPredictor model
            ? new StateDictResult(model.Network.ToStateDict(model.State))
            : throw new TableException("Only a neural network has a state_dict. Save this model with SaveOnnxAsync.");

    public async Task<ScoreResult> ScoreAsync(ScoreTask task) => await ScoreAsync(task.Rows, await OpenAsync(task.Model), task.WithDetails);

    public async Task<ScoreResult> ScoreAsync(ScoreVersionTask task)
    {
        var model = (await learner.Services.Models.LoadAsync(task.File)).Stored
            ?? throw new TableException("Another program made this version, so its target is unknown. Compare its predictions in SQL.");
        var source = (await learner.OpenAsync(workers, task.Rows with { Selections = [] })).Source;
        var rows = task.Rows.Selections is [] && source.Columns.ElementAtOrDefault(source.IndexOf(model.Target)) is { Missing: > 0 } target
            ? task.Rows with { Selections = [new RowSelection(0, 0, false, target.Name)] }
            : task.Rows;
        return await ScoreAsync(rows, model, withDetails: true);
    }

    private async Task<OpenTable> OpenAsync(TableRows rows, StoredModel model) => await ManyCategories.ReadAsync(
        learner, workers, await learner.OpenAsync(workers, rows), model.Names.Categories.Select(column => column.Name));

    private async Task<ScoreResult> ScoreAsync(TableRows rows, StoredModel model, bool withDetails)
    {
        var table = await OpenAsync(rows, model);
        var view = learner.View(table, model.FeaturesOf(table.Source), model.Target.Length == 0 ? null : model.TargetOf(table.Source));
        var score = view.Target is null ? await ScoreClustersAsync(view, model.Model) : await CompareAsync(view, model, withDetails);
        string[] warnings = withDetails
            ? [.. await WarningsAsync(view, model.Names, score.Rows), .. ScoreWarnings.Of(score, view, model.Classes)]
            : [];
        return new ScoreResult(score with { Warnings = warnings });
    }

    private async Task<string[]> WarningsAsync(TableView view, FeatureNames names, long rows)
    {
        var found = names.Media is not null
            ? null
            : (CheckedParts?)await learner.ComputeAsync(workers, new UnknownValuesWork(view, names), view.Source);
        var unknown = UnknownValues.Sum((found?.Parts ?? []).OrderBy(part => part.Unit).SelectMany(part => part.Unknown));
        var columns = view.Source.Columns;
        var empty = view.Features.UsedColumns().Select(i => columns[i]).Where(column => column.Kind == Training.SourceColumnKind.Empty);
        return [.. empty.Select(UnknownValues.EmptyColumn), .. unknown.Select(values => values.ToWarning(rows))];
    }

    private async Task<ModelScore> CompareAsync(TableView view, StoredModel model, bool withDetails)
    {
        var source = view.Source;
        var classes = model.Classes.Length == 0 ? 0 : model.Classes.Length + 1;
        var work = new ScoreWork(view, model.Model, classes)
        {
            WithLoss = withDetails,
            WithCurves = source.Rows * model.Classes.Length <= MaxRanked || await Task.Run(
                () => RowPart.Select(source.Rows, view.Selections)?.LongLength * model.Classes.Length <= MaxRanked, cancellationToken),
        };
        return await learner.ComputeAsync(workers, work, source) is Comparison comparison
            ? await Task.Run(() => Scores.Of(comparison, model.Classes), cancellationToken)
            : throw new TableException("The table has no rows to predict.");
    }

    private async Task<ModelScore> ScoreClustersAsync(TableView view, Predictor model)
    {
        if (model is not ClusterPredictor clusters)
            throw new TableException("PCA has no score. Report.PCA shows how much of the variance it explains.");
        return await learner.ComputeAsync(workers, new InertiaWork(view, clusters.Model), view.Source) is Training.ClusterTotals totals
            ? new ModelScore { Score = -totals.Inertia, Rows = totals.Sizes.Sum() }
            : throw new TableException("The table has no rows to predict.");
    }

    public async Task<PredictResult> PredictAsync(PredictTask task)
    {
        var model = await OpenAsync(task.Model);
        var table = await OpenAsync(task.Rows, model);
        var source = table.Source;
        var view = learner.View(table, model.FeaturesOf(source), null);
        var rows = RowPart.Select(source.Rows, view.Selections);
        if (task.WantsScores && model.Model is ClusterPredictor clusters)
            model = model with { Model = new TransformPredictor(clusters.Model) };
        var width = task.WantsScores ? Math.Max(1, Math.Max(model.Classes.Length, model.Model.Outputs.Length)) : 1;
        if ((rows?.Length ?? source.Rows) is var count && count > MaxPredictions / width)
        {
            throw new TableException(
                $"The table has {count:N0} rows; at most {MaxPredictions / width:N0} can be predicted at once. Use PredictToFileAsync.");
        }
        Work work = task.WantsScores ? new PredictScoresWork(view, model.Model, model.Classes.Length) : new PredictWork(view, model.Model);
        var predictions = (Predictions?)await learner.ComputeAsync(workers, work, source);
        double[] values = [.. (predictions?.Parts ?? []).OrderBy(part => part.FirstRow).SelectMany(part => part.Values)];
        return new PredictResult(
            rows is null ? values : [.. Learner.Places(rows).SelectMany(place => values[(place * width)..((place + 1) * width)])], width,
            await WarningsAsync(view, model.Names, count));
    }
}
