namespace Cluster.Learning.Training;

public sealed class VocabularyTests
{
    [Fact]
    public void NaiveBayes_AnyBlocksAndProcessor_HasTheSameBits()
    {
        var texts = File.ReadAllLines(Tables.PathOf("books.csv"))[..150];
        var vocabulary = Fit(new("text", new TermRules(SublinearTf: true)), texts);
        double[] lengths = [.. texts.Select(text => text.Length / 7.0)];
        var table = new FeatureBlock(0, [lengths], [.. texts.Select(text => text.Length % 3)])
        {
            Sparse = vocabulary.Transform(texts),
            Weights = lengths,
        };

        var hash = Bits.HashOfAll(
            table, () => new NaiveBayesPass(), model => Bits.Hash([.. model.Functions.Select(f => f.Coefficients.Append(f.Intercept))]));

        Assert.Equal("EED6508BD20E8018", hash[..16]);
    }

    [Fact]
    public void MaxFeatures_EquallyFrequentTerms_KeepsTheAlphabeticallyFirst() =>
        Assert.Equal(["aa", "zz"], Fit(new("text", new TermRules()) { MaxFeatures = 2 }, "cc zz", "aa zz bb").Terms);

    private static Vocabulary Fit(VocabularyPass pass, params string[] texts) =>
        Tables.Train(pass, [.. texts.Select((text, row) => new FeatureBlock(row, [], [0]) { ReadTexts = () => [text] })]);
}
