using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Fits the <see cref="PCA"/> and <see cref="KMeans"/> of a pipeline, and collects their reports.</summary>
/// <param name="names">The columns of the model.</param>
/// <param name="trainerOf">Creates a trainer over some features.</param>
internal sealed class ReducerFitting(FeatureNames names, Func<Preparation, Trainer> trainerOf)
{
    private readonly List<string> _warnings = [];
    private PCAReport? _components;
    private KMeansReport? _clusters;

    /// <summary>Restores a fitted step from a model's report.</summary>
    /// <exception cref="InvalidDataException">The report lacks it.</exception>
    public static Reducer Read(string kind, ModelReport report) => (kind, report) switch
    {
        (nameof(Centroids), { KMeans: { } clusters }) => new Centroids(ToArrays(clusters.ClusterCenters)),
        (nameof(Projection), { PCA: { } pca }) =>
            new Projection([.. pca.Mean], ToArrays(pca.Components)) { Variances = [.. pca.ExplainedVariance], Whiten = pca.Whiten },
        _ => throw new InvalidDataException($"The file lacks its {kind}. It was changed since it was saved."),
    };

    /// <summary>Appends the steps before the last one to the features.</summary>
    public async Task<Preparation> FitStepsAsync(IReadOnlyList<PipelineStep> steps, Preparation features)
    {
        foreach (var step in steps.SkipLast(1).OfType<UnsupervisedEstimator>())
            features = features with { Reducers = [.. features.Reducers, await FitAsync(step, features, isLast: false)] };
        return features;
    }

    public async Task<Predictor> FitLastAsync(UnsupervisedEstimator step, Preparation features) =>
        await FitAsync(step, features, isLast: true) is var model && model is Centroids centers
            ? new ClusterPredictor(centers)
            : new TransformPredictor(model);

    public ModelReport Describe(ModelReport report) =>
        report with { PCA = _components, KMeans = _clusters, Warnings = [.. report.Warnings, .. _warnings] };

    private static double[][] ToArrays(IEnumerable<IEnumerable<double>> rows) => [.. rows.Select(row => row.ToArray())];

    private static ClusterPoint[] ToPoints(PlanePoint[]? points) =>
        [.. (points ?? []).Select(at => new ClusterPoint(at.X, at.Y, at.Cluster))];

    // For each of the view's rows, its position in the order that a split gave them.
    private static int[]? Positions(TableView view)
    {
        if (RowPart.Select(view.Source.Rows, view.Selections) is not { } rows || rows.Zip(rows.Skip(1)).All(two => two.First < two.Second))
            return null;
        int[] positions = [.. Enumerable.Range(0, rows.Length)];
        Array.Sort(rows.ToArray(), positions);
        return positions;
    }

    private Task<Reducer> FitAsync(UnsupervisedEstimator step, Preparation features, bool isLast) =>
        features.Width == 0 ? throw new TableException("The table has no columns to learn from.")
        : step is PCA pca ? FitAsync(pca, trainerOf(features))
        : FitAsync((KMeans)step, trainerOf(features), isLast);

    private async Task<Reducer> FitAsync(PCA options, Trainer trainer)
    {
        trainer.Learner.Step = "principal components";
        var training = new PcaTrainer { NComponents = options.NComponents?.Encoded ?? double.PositiveInfinity, Whiten = options.Whiten };
        var model = await trainer.RunAsync(training.Start(trainer.View.Features.Width));
        _components = new PCAReport
        {
            Features = names.Of(trainer.View.Features),
            Mean = model.Mean,
            Components = model.Components,
            ExplainedVariance = model.Variances,
            ExplainedVarianceRatio = model.Ratios,
            Whiten = model.Whiten,
        };
        return model;
    }

    private async Task<Reducer> FitAsync(KMeans options, Trainer trainer, bool isLast)
    {
        trainer.Learner.Step = "clusters";
        var training = new KMeansTrainer
        {
            NClusters = options.NClusters,
            NInit = options.NInit,
            MaxIter = options.MaxIter,
            Tol = options.Tol,
            RandomState = options.RandomState.GetValueOrDefault(),
            Init = options.Init is null ? null : ToArrays(options.Init),
            Positions = await Task.Run(() => Positions(trainer.View), trainer.CancellationToken),
        };
        var found = await trainer.RunAsync(training.Start(trainer.View.Features.Width));
        var sample = isLast ? await trainer.RunAsync(ClusterSample.Start(found)) : null;
        if (!found.HasConverged)
            _warnings.Add($"The centers of KMeans were still moving in iteration {found.Iterations:N0}. Raise MaxIter.");
        if (found.Totals.Sizes.Count(size => size == 0) is > 0 and var empty)
            _warnings.Add($"KMeans found no rows for {empty} of its {options.NClusters} clusters. Lower NClusters.");
        _clusters = new KMeansReport
        {
            Features = names.Of(trainer.View.Features),
            ClusterCenters = found.Model.Centers,
            Sizes = found.Totals.Sizes,
            Inertia = found.Totals.Inertia,
            NIter = found.Iterations,
            Silhouette = sample?.Silhouette,
            Points = ToPoints(sample?.Rows),
            CenterPoints = ToPoints(sample?.Centers),
        };
        return found.Model;
    }
}
