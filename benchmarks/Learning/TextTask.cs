using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>TF-IDF and a classifier on texts of 50 words in five classes. The frequencies of the 50,000 words follow Zipf's law.</summary>
internal sealed record TextTask(bool IsBayes) : TrainingTask(IsBayes ? "text, naive Bayes" : "text, logistic regression", 100_000, 0)
{
    private const int Words = 50_000;

    /// <summary>About a megabyte, the size of the blocks into which silos split a file.</summary>
    private const int BlockTexts = 3000;

    private string[] _texts = [];

    public override PeerProgram[] Peers =>
    [
        new(
            "scikit-learn",
            "from sklearn import feature_extraction, linear_model, naive_bayes, pipeline; texts = open('texts.txt').read().splitlines()",
            "pipeline.make_pipeline(feature_extraction.text.TfidfVectorizer(), "
                + $"{(IsBayes ? "naive_bayes.MultinomialNB" : "linear_model.LogisticRegression")}()).fit(texts[:rows], y)",
            "model.score(texts[rows:], y_test)"),
    ];

    public override void Write(string folder)
    {
        base.Write(folder);
        File.WriteAllLines(Path.Combine(folder, "texts.txt"), _texts);
    }

    public override Func<double> Train()
    {
        var blocks = Target[..Rows].Chunk(BlockTexts).Select((target, i) =>
            new FeatureBlock(i * BlockTexts, [], target) { ReadTexts = () => [.. _texts.AsSpan(i * BlockTexts, target.Length)] }).ToList();
        var vocabulary = LocalTraining.Run(new VocabularyPass("text", new TermRules()), blocks);
        var model = LocalTraining.Run(
            IsBayes ? new NaiveBayesPass() : new LogisticRegressionTrainer().Start(),
            blocks.ConvertAll(block => block with { Sparse = vocabulary.Transform(block.ReadTexts!()) }));
        return Accuracy(test => model.Predict(test with { Sparse = vocabulary.Transform(_texts[Rows..]) }));
    }

    protected override void Fill(Random random)
    {
        string[] words = [.. Enumerable.Range(0, Words).Select(_ => random.GetString("abcdefghijklmnopqrstuvwxyzT", random.Next(2, 10)))];
        _texts = new string[Target.Length];
        for (var row = 0; row < Target.Length; row++)
        {
            var kind = random.Next(5);
            var ranks = Enumerable.Range(0, 50).Select(i => (int)Math.Pow(Words, random.NextDouble()) + (i < 3 ? 100 * kind : 0));
            (Target[row], _texts[row]) = (kind, string.Join(' ', ranks.Select(rank => words[rank % Words])));
        }
    }
}
