using System.Globalization;

namespace Cluster.Learning;

/// <summary>
/// The <c>MaxFeatures</c> value of a tree or forest. As in scikit-learn, an integer is a number of features and a floating-point number up
/// to 1.0 is a fraction of them: <c>1</c> is one feature, and <c>1.0</c> is all. <see cref="TfidfVectorizer"/> counts texts this way.
/// It is also the type of <see cref="PCA.NComponents"/>.
/// </summary>
public readonly record struct FeatureCount
{
    internal FeatureCount(double encoded) => Encoded = encoded;

    /// <summary>A fraction below 1, a count, or infinity for all features. Silos that treat 1 as a count reject infinity.</summary>
    internal double Encoded { get; }

    /// <summary>Converts a number of features.</summary>
    public static implicit operator FeatureCount(long count) => new(count);

    /// <summary>Converts a fraction of the features. An integral value above 1 is treated as a count.</summary>
    public static implicit operator FeatureCount(double share) => new(share == 1 ? double.PositiveInfinity : share);

    /// <summary>Returns the count or the fraction.</summary>
    public static implicit operator double(FeatureCount features) => double.IsPositiveInfinity(features.Encoded) ? 1 : features.Encoded;

    /// <summary>Returns the count or the fraction as a C# literal.</summary>
    public override string ToString() => double.IsPositiveInfinity(Encoded) ? "1.0" : Encoded.ToString(CultureInfo.InvariantCulture);
}
