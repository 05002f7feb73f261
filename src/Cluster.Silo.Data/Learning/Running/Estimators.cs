using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>The trainings behind the public estimators.</summary>
internal static class Estimators
{
    /// <summary>The progress label for an estimator's training.</summary>
    public static string Name(Estimator estimator) => estimator switch
    {
        LinearRegression => "least squares",
        Ridge => "ridge",
        LogisticRegression => "logistic regression",
        LinearSVC or SVC or SVR => "support vectors",
        MultinomialNB => "naive Bayes",
        HistGradientBoosting => "boosting",
        NeuralNet => "network",
        _ => "trees",
    };

    /// <summary>Trains a model.</summary>
    public static async Task<Predictor> TrainAsync(Estimator estimator, Trainer trainer) => estimator switch
    {
        LinearRegression options =>
            new LinearPredictor(await trainer.RunAsync(new LinearRegressionTrainer { FitIntercept = options.FitIntercept }.Start())),
        Ridge options => new LinearPredictor(
            await trainer.RunAsync(new RidgeTrainer { Alpha = options.Alpha, FitIntercept = options.FitIntercept }.Start())),
        LogisticRegression options => new LinearClassPredictor(
            await trainer.RunAsync(new LogisticRegressionTrainer { C = options.C, FitIntercept = options.FitIntercept }.Start())),
        LinearSVC options => new LinearClassPredictor(await SeparateAsync(options, trainer)),
        MultinomialNB options => await NaiveBayesTraining.TrainAsync(options, trainer),
        SVC options => new SupportClassPredictor(await trainer.RunAsync(With(new SvcTrainer(), options).Start())),
        SVR options => new SupportPredictor(await trainer.RunAsync(With(new SvrTrainer { Epsilon = options.Epsilon }, options).Start())),
        DecisionTreeClassifier options => new TreeClassPredictor(
            await GrowAsync(With(new TreeClassifierTrainer { Criterion = (ClassCriterion)options.Criterion }, options), trainer)),
        DecisionTreeRegressor options => new TreePredictor(await GrowAsync(With(new TreeRegressorTrainer(), options), trainer)),
        RandomForestClassifier options => new TreeClassPredictor(new TreeClassifier(
            await trainer.GrowAsync((ForestTraining<TreeClassifier>)With(
                new ForestClassifierTrainer { NEstimators = options.NEstimators, Criterion = (ClassCriterion)options.Criterion }, options)),
            trainer.View.Features.Width)),
        RandomForestRegressor options => new TreePredictor(new TreeRegressor(
            await trainer.GrowAsync(
                (ForestTraining<TreeRegressor>)With(new ForestRegressorTrainer { NEstimators = options.NEstimators }, options)),
            trainer.View.Features.Width)),
        HistGradientBoosting options => await new BoostingTraining(options, trainer).RunAsync(),
        NeuralNet options => await new NetworkFitting(trainer, options).RunAsync(),
        _ => throw new NotSupportedException(
            $"This silo does not know the estimator {estimator.GetType().Name}. Use the client library in the silos' version."),
    };

    // This trainer applies the weights of the classes itself.
    private static Task<LinearClassifier> SeparateAsync(LinearSVC options, Trainer trainer)
    {
        var weights = trainer.View.Weights;
        var view = trainer.View with { Weights = weights?.Column is null ? null : weights with { Classes = null } };
        return (trainer with { View = view }).RunAsync(
            new LinearSvcTrainer { C = options.C, FitIntercept = options.FitIntercept, ClassWeights = weights?.Classes }.Start());
    }

    private static async Task<TModel> GrowAsync<TModel>(TreeTraining<TModel> tree, Trainer trainer)
    {
        tree.CheckSettings();
        var table = await trainer.RankAsync(tree.MaxBins);
        return await Task.Run(() => tree.Fit(table, trainer.CancellationToken), trainer.CancellationToken);
    }

    private static SupportVectorTraining<TModel> With<TModel>(SupportVectorTraining<TModel> training, SupportVectorEstimator options) =>
        training with
        {
            C = options.C,
            Kernel = (KernelKind)options.Kernel,
            Gamma = options.Gamma,
            Degree = options.Degree,
            Coef0 = options.Coef0,
            Tol = options.Tol,
        };

    private static TreeTraining<TModel> With<TModel>(TreeTraining<TModel> training, TreeEstimator options) => training with
    {
        MaxDepth = options.MaxDepth,
        MinSamplesSplit = options.MinSamplesSplit,
        MinSamplesLeaf = options.MinSamplesLeaf,
        RandomState = options.RandomState,
        MaxBins = options.MaxBins,
        MaxFeatures = options.EncodedMaxFeatures is not { } features ? training.MaxFeatures
            : double.IsPositiveInfinity(features) ? MaxFeatures.All
            : features < 1 ? MaxFeatures.Share(features)
            : features == Math.Floor(features) && features <= int.MaxValue ? MaxFeatures.Exactly((int)features)
            : throw new TableException($"MaxFeatures is {features}. Give an integer count of features, or a share of them up to 1.0."),
    };
}
