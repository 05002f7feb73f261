using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Learning;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning fit PATH --target COLUMN</c>: trains a model and scores it on rows that it has not seen.</summary>
internal sealed class FitCommand : CliCommand
{
    private const string Classification = "classification";
    private const string Regression = "regression";

    private readonly TableArguments _table = new();

    private readonly Option<string> _target =
        new("--target") { Description = "The column to predict.", HelpName = "COLUMN", Required = true };

    private readonly Option<string> _model = new("--model")
    {
        Description = "The model to train: least squares (linear, ridge), logistic regression, "
            + "a support vector classifier (svc) or regressor (svr), a decision tree or a random forest.",
        HelpName = "linear|ridge|logistic|svc|svr|tree|forest",
        DefaultValueFactory = _ => "forest",
    };

    private readonly Option<string?> _task = new("--task")
    {
        Description = "Whether tree and forest predict classes or numbers. "
            + $"Default: classification if the target contains strings or at most {ModelPreset.MostNumericClasses} distinct integers.",
        HelpName = $"{Classification}|{Regression}",
    };

    private readonly Option<bool> _scale = new("--scale")
    {
        Description = "Standardize numeric columns to mean 0 and variance 1. Support vector models need this.",
    };

    private readonly Option<double> _testSize = new("--test-size")
    {
        Description = "The rows held out to score the model: a fraction below 1, or a row count.",
        HelpName = "SIZE",
        DefaultValueFactory = _ => 0.25,
        CustomParser = ParseTestSize,
    };

    private readonly Option<int> _randomState = new("--random-state")
    {
        Description = "The random seed. The same seed gives the same test rows and the same trees as in scikit-learn.",
        HelpName = "N",
        DefaultValueFactory = _ => 0,
        CustomParser = WholeNumber.InRange("--random-state", 0, int.MaxValue),
    };

    private readonly Option<string?> _save = new("--save")
    {
        Description = "Save the model with its preprocessing as an ONNX file.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _publish = new("--publish")
    {
        Description = "Publish the model under this name. All silos serve it.",
        HelpName = "NAME",
    };

    public FitCommand() : base("fit", "Trains a model on a table and scores it on held-out rows.")
    {
        _model.AcceptOnlyFromAmong(ModelPreset.Names);
        _task.AcceptOnlyFromAmong(Classification, Regression);
        _table.AddTo(this);
        Add(_target);
        Add(_model);
        Add(_task);
        Add(_scale);
        Add(_testSize);
        Add(_randomState);
        Add(_save);
        Add(_publish);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning fit penguins.csv --target species",
        "cluster learning fit penguins.csv --target species --publish penguins",
        "cluster learning fit --table sales --target returned --save store://main/models/returns.onnx",
        "cluster learning fit houses.csv --target price --model ridge --scale --drop address",
        "cluster learning fit 'sales/*.csv' --target returned --model logistic --test-size 0.2 --random-state 42 --json | jq .score",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (name, target) = (context.Arguments.GetRequiredValue(_model), context.Arguments.GetRequiredValue(_target));
        await using var connection = await context.ConnectAsync(cancellationToken);
        var all = await _table.ReadAsync(context, connection.Client.Learning, cancellationToken);
        target = all.Schema.Find(target).Name;
        foreach (var warning in all.Warnings)
        {
            context.WriteNote($"warning: {warning}");
        }

        var table = all.DropMissing(target);
        var (train, test) = Split(context, table);
        var estimator = Estimator(context, table.Schema, target);
        var pipeline = new Pipeline([.. ModelPreset.Steps(table.Schema, target, context.Arguments.GetValue(_scale)), estimator]);

        var model = await FitProgress.ShowAsync(context, progress => pipeline.FitAsync(train, target, progress, cancellationToken));
        var score = await model.ScoreAsync(test, cancellationToken);
        if (context.Arguments.GetValue(_save) is { } file)
        {
            await model.SaveOnnxAsync(file, cancellationToken);
        }

        var published = context.Arguments.GetValue(_publish) is { } publishAs
            ? await connection.Client.Models.PublishAsync(publishAs, model, cancellationToken)
            : null;
        if (context.Json)
        {
            context.WriteDocument(FitDocument.From(name, model.Report, score), CliJson.Documents.FitDocument);
        }
        else
        {
            FitReport.Write(context.Terminal, new Fitted(all, table, target, model.Report, score));
            if (published is not null)
            {
                context.WriteNote($"published as version {published.Version} of {published.Name}");
            }
        }

        return ExitCode.Ok;
    }

    private (LearningTable Train, LearningTable Test) Split(CommandContext context, LearningTable table) =>
        table.TrainTestSplit(context.Arguments.GetValue(_testSize), (uint)context.Arguments.GetValue(_randomState));

    private Estimator Estimator(CommandContext context, TableSchema schema, string target)
    {
        var state = (uint)context.Arguments.GetValue(_randomState);
        var isClass = context.Arguments.GetValue(_task) is { } task ? task == Classification : ModelPreset.IsClass(schema.Find(target));
        return ModelPreset.Estimator(context.Arguments.GetRequiredValue(_model), isClass, state);
    }

    private static double ParseTestSize(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var size) && size > 0
            && (size < 1 || size == Math.Floor(size)))
        {
            return size;
        }

        result.AddError($"--test-size {text} is not valid. Use a fraction between 0 and 1, such as 0.2, or a row count.");
        return 0;
    }
}
