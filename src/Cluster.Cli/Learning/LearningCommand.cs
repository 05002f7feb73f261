using System.CommandLine;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning</c>: trains and serves models.</summary>
internal sealed class LearningCommand : Command
{
    public LearningCommand() : base("learning", "Trains models on tables in CSV and Parquet files, as scikit-learn does, and serves them.")
    {
        Add(new FitCommand());
        Add(new KMeansCommand());
        Add(new PcaCommand());
        Add(new ModelsCommand());
        Add(new PublishCommand());
        Add(new PredictCommand());
        Add(new ScoreCommand());
        Add(new UseVersionCommand());
        Add(new DeleteModelCommand());
    }
}
