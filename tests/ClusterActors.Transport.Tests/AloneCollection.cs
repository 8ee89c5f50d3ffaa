using Xunit;

namespace ClusterActors.Transport.Tests;

/// <summary>Tests that run alone, because they look at the threads, descriptors or buffers of the whole process, or need a closed port to stay free.</summary>
[CollectionDefinition(nameof(AloneCollection), DisableParallelization = true)]
public sealed class AloneCollection;
