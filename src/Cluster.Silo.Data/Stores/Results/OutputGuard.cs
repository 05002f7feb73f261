using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Stores.Results;

/// <summary>Checks the path of a result file before the work begins.</summary>
internal sealed class OutputGuard(FileGuard guard, TargetGuard targets, FileStores stores, WriteRules rules)
{
    /// <exception cref="AccessDeniedException">The calling program may not write the output.</exception>
    public void CheckCaller(string output)
    {
        if (WriteRules.Caller is not { } program)
            return;

        if (!StorePaths.IsStorePath(output))
        {
            rules.CheckLocal(program);
            return;
        }

        try
        {
            var (store, key) = stores.Resolve(output);
            rules.Check(program, store.Name, key);
        }
        catch (StoreException e)
        {
            // Another silo may know the store, so the work must not be accepted unchecked.
            throw new ArgumentException(e.Message, nameof(output));
        }
    }

    /// <summary>Validates the output, and returns its path in the form that listings use.</summary>
    /// <exception cref="ResultException">The output cannot be written.</exception>
    public async Task<string?> CheckAsync(string? output, CancellationToken cancellationToken)
    {
        if (output is null)
            return null;

        if (!StorePaths.IsStorePath(output))
        {
            CheckLocalOutput(output);
            return output;
        }

        try
        {
            var (store, key) = stores.Resolve(output);
            await targets.CheckWriteAsync(store, key, cancellationToken);
            return store.PathOf(key);
        }
        catch (StoreException e)
        {
            throw ResultFile.Unwritable(output, e);
        }
    }

    private void CheckLocalOutput(string output)
    {
        if (!Path.IsPathFullyQualified(output))
            throw new ResultException($"The output {output} is a relative path. Give an absolute path, or one in a store.");

        guard.CheckWrite(output);
        if (Directory.Exists(output))
            throw new ResultException($"The output {output} is a folder; give the name of a file in it.");

        if (!Directory.Exists(Path.GetDirectoryName(output)))
            throw new ResultException($"The folder of the output {output} does not exist. Create it first.");
    }
}
