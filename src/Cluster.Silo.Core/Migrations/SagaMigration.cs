namespace Cluster.Silo.Migrations;

/// <summary>
/// Removes the steps that 0.5.0 and earlier added to a saga's record, in its register and in archive pages, as a message to older silos.
/// </summary>
internal static class SagaMigration
{
    /// <summary>Returns the same list if it has no such step. They come last, and no real step can have their names.</summary>
    public static IReadOnlyList<TStep> Apply<TStep>(IReadOnlyList<TStep> steps, Func<TStep, string> nameOf) =>
        steps is [.., var last] && IsFake(nameOf(last)) ? steps.Where(step => !IsFake(nameOf(step))).ToArray() : steps;

    private static bool IsFake(string name) =>
        name is "[archived]" or "[only a later version of Cluster can read this saga: upgrade this silo]";
}
