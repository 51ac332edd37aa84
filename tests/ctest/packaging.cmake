# Tests of what users install.
terrarium_test(install.prefix install 30 COMMAND tests/packaging/prefix.sh build)
terrarium_test(install.library install 20 COMMAND tests/packaging/library.sh build)
terrarium_test(install.released_guests install 20 COMMAND tests/packaging/released_guests.sh build ${previous} c python)
terrarium_test(sdk.released_guests libraries 60 COMMAND tests/packaging/released_guests.sh build ${previous} go java)
terrarium_test(install.container install 5 SERVERS COMMAND tests/packaging/container.sh build/terrarium-server .)
terrarium_test(install.restart install 3 COMMAND tests/packaging/restart.sh build/terrarium-server)
terrarium_test(install.root_first install 5 SERVERS COMMAND tests/packaging/root_first.sh build/terrarium-server .)

set(tutorial tests/packaging/tutorial.sh build/terrarium)
terrarium_test(tutorial.failover install 2 COMMAND ${tutorial} docs/failover/tutorial.md)
terrarium_test(tutorial.finding install 2 COMMAND ${tutorial} docs/understand/tutorial.md)
terrarium_test(tutorial.glomers slow 25 COMMAND ${tutorial} docs/your-system/maelstrom.md)
terrarium_test(tutorial.database programs 70 COMMAND ${tutorial} docs/your-system/tutorial.md)
terrarium_test(tutorial.bft_server programs 900 COMMAND ${tutorial} docs/byzantine/servers.md)

terrarium_test(shipped.prefix shipped 90 NEEDS build.shipped COMMAND tests/packaging/prefix.sh build-shipped --whole)
terrarium_test(shipped.library shipped 120 NEEDS build.shipped COMMAND tests/packaging/library.sh build-shipped --whole)

set(packages build-shipped/test-package)
set(server_package ${packages}/terrarium-server.deb)
terrarium_test(build.package setup 20 NEEDS build.shipped COMMAND tests/packaging/build_package.sh build-shipped ${packages})
terrarium_test(package.files shipped 15 SERVERS NEEDS build.package COMMAND tests/packaging/package.sh ${packages})
terrarium_test(package.installed shipped 20 SERVERS NEEDS build.package COMMAND tests/packaging/installed.sh ${packages})
terrarium_test(package.from_apache shipped 40 SERVERS NEEDS build.package COMMAND tests/packaging/from_apache.sh ${server_package})
terrarium_test(package.three_hosts shipped 30 SERVERS NEEDS build.package COMMAND tests/packaging/three_hosts.sh ${server_package})

terrarium_test(build.package.previous setup 120 COMMAND tests/packaging/build_old_package.sh ${previous} ${packages}/previous)
terrarium_test(systems.packages.debian12 systems 90 SERVERS NEEDS build.package build.package.previous
               COMMAND tests/packaging/bare_packages.sh bookworm ${packages} ${packages}/previous)
terrarium_test(systems.packages.debian13 systems 60 SERVERS NEEDS build.package COMMAND tests/packaging/bare_packages.sh trixie ${packages})
terrarium_test(systems.debian12 systems 300 NEEDS build.package COMMAND tests/packaging/guests_bare.sh build-shipped)
terrarium_test(systems.debian13 systems 800 COMMAND tests/packaging/debian13.sh)
terrarium_test(systems.first_steps systems 900 COMMAND tools/bare_debian 13)

terrarium_test(build.image setup 300 COMMAND ${python} tests/packaging/build_image.py)
terrarium_test(containers.image containers 40 SERVERS NEEDS build.image COMMAND ${python} tests/packaging/containers.py)
terrarium_test(containers.memory containers 70 NEEDS build.image COMMAND ${python} tests/packaging/memory_limit.py)
terrarium_test(containers.chart containers 200 SERVERS NEEDS build.image COMMAND ${python} tests/packaging/chart.py)

# Installing and packaging write files in the build directory, such as the systemd units for the prefix.
set_property(TEST install.prefix install.library install.released_guests sdk.released_guests sdk.packages
             APPEND PROPERTY RESOURCE_LOCK build)
set_property(TEST shipped.prefix shipped.library build.package systems.debian12 APPEND PROPERTY RESOURCE_LOCK build-shipped)
