namespace Cluster.Silo.Registers.Configuration;

/// <summary>The decision about the stored map.</summary>
/// <param name="Kind">The action to take.</param>
/// <param name="Map">The map to store in the record's place.</param>
/// <param name="Problem">Why registers can't be served yet.</param>
internal sealed record MapVerdict(MapVerdict.Step Kind, RegisterMap? Map = null, RegisterProblem? Problem = null)
{
    public enum Step
    {
        /// <summary>The stored map is valid. Silos whose registers belong to another map are excluded.</summary>
        Serve,

        /// <summary>No map has ever existed, so create the first.</summary>
        Create,

        Store,

        Wait,
    }

    public static MapVerdict Serve { get; } = new(Step.Serve);

    public static MapVerdict Create { get; } = new(Step.Create);

    public static MapVerdict Store(RegisterMap map) => new(Step.Store, map);

    public static MapVerdict Wait(string reason, bool isLasting) => new(Step.Wait, Problem: new RegisterProblem(reason, isLasting));
}
