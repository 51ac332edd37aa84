
# Another source of an image, such as: --image mydb=docker-archive:mydb.tar
IMAGES ?=

smoke replay search: images

# Unpacks the images of images.json that the cache lacks, and creates the link `images` to the cache.
images:
	@$(TERRARIUM) sim images $(IMAGES)

# Takes up a rebuilt image or a changed Compose file.
update:
	$(TERRARIUM) sim images --update $(IMAGES)

.PHONY: images update
