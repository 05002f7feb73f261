namespace Cluster.Learning.Training;

/// <summary>The target of a classifier: class numbers from 0.</summary>
internal static class ClassNumbers
{
    private const int Highest = 65_535;

    /// <summary>Reads the classes of a target and how many there are, which is the largest one plus 1.</summary>
    public static int[] From(double[] target, out int count)
    {
        var classes = new int[target.Length];
        for (var i = 0; i < target.Length; i++)
        {
            classes[i] = (int)target[i];
            if (classes[i] != target[i] || classes[i] is < 0 or > Highest)
            {
                throw new InvalidOperationException(
                    $"The target of row {i} is {target[i]:r}. A classifier needs class numbers: integers from 0 to {Highest}.");
            }
        }
        count = classes.Max() + 1;
        return classes;
    }
}
