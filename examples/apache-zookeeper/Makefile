# Searches a release of Apache ZooKeeper for lost writes and diverged servers (results/track-record.md).
# It needs Java, Maven, and a python3 with kazoo: pip install kazoo
#   make search RELEASE=3.9.1      BUDGET and FLAGS go to `sim fuzz`
#   make release RELEASE=3.4.11    only downloads releases/3.4.11/
RELEASE ?= 3.9.1
BUDGET ?= 10m
TERRARIUM ?= ../../build/terrarium
RELEASES ?= releases
FOLDER = $(abspath $(RELEASES)/$(RELEASE))
COPIES = $(addprefix $(FOLDER)/,zookeeper.programs java.options client.py)
PROGRAMS = --programs $(FOLDER)/zookeeper.programs
# After a power loss or a disk error, a server often refuses to start, which ends the world before data can be lost.
OMIT = power,tear,eio,full,fail-fsync,jump,drift,freeze-clock

search: release
	$(TERRARIUM) sim fuzz zookeeper.scn $(PROGRAMS) --omit $(OMIT) --plain --budget $(BUDGET) $(FLAGS)

release: $(COPIES) $(FOLDER)/classes.jsa

$(COPIES): $(FOLDER)/%: %
	mkdir -p $(FOLDER) && cp $< $@

# An archive of classes needs the same order of JAR files in each run, which `-cp jars/*` does not give.
$(FOLDER)/classpath.options: pom.xml
	mvn -B -q dependency:copy-dependencies -Drelease=$(RELEASE) -DoutputDirectory=$(FOLDER)/jars \
	    -DexcludeGroupIds=ch.qos.logback -DexcludeArtifactIds=slf4j-log4j12,netty-tcnative-boringssl-static
	echo "-cp $$(printf '%s:' $(FOLDER)/jars/*.jar | sed 's/:$$//')" >$@

# With that archive, a JVM starts in half the time.
$(FOLDER)/classes.jsa: $(FOLDER)/classpath.options | $(COPIES)
	rm -rf $(FOLDER)/start
	$(TERRARIUM) sim run --quiet start.scn $(PROGRAMS) --keep $(FOLDER)/start \
	    --program node='java @$< @java.options {config}/zoo.cfg' \
	    --program n3='java -XX:DumpLoadedClassList={data}/classes @$< @java.options {config}/zoo.cfg'
	java -Xshare:dump -Xlog:disable -XX:SharedClassListFile=$(FOLDER)/start/files/n3/classes -XX:SharedArchiveFile=$@ @$<

.PHONY: search release
